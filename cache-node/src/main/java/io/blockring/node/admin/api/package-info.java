/**
 * The handlers of {@code docs/reference/openapi.yaml}, one for each subject. A handler checks its
 * input, calls the rooms below and shapes the answer. Sockets and threads belong to {@code
 * admin.http}.
 */
@NullMarked
package io.blockring.node.admin.api;

import org.jspecify.annotations.NullMarked;
