/**
 * What operators see and do: the admin port ({@code http}) with its handlers ({@code api}), {@code
 * doctor}, {@code why}, the {@code stats} that members exchange, and Prometheus {@code metrics}. No
 * read or write depends on this room.
 */
@NullMarked
package io.blockring.node.admin;

import org.jspecify.annotations.NullMarked;
