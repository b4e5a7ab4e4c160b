/**
 * {@code cachectl doctor}: each node checks itself, and one node merges the findings. A check
 * changes nothing, and takes no address or path from its caller (ADR 0046).
 */
@NullMarked
package io.blockring.node.admin.doctor;

import org.jspecify.annotations.NullMarked;
