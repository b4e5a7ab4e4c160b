/**
 * Why a reader is slow. Each node samples what its connections wait for, and the node that is asked
 * joins the samples of all nodes to a verdict. Nothing here runs on the read path. See ADR 0045.
 */
@NullMarked
package io.blockring.node.admin.why;

import org.jspecify.annotations.NullMarked;
