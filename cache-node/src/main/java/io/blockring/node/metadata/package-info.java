/**
 * The node's part of the metadata cache: the pages that it owns, the requests that keep them fresh,
 * listings across folders, and the leases and votes that writes need. {@link
 * io.blockring.node.metadata.MetadataCache} joins the parts. See docs/design/metadata-cache.md. The
 * bytes of blocks do not belong here.
 */
@NullMarked
package io.blockring.node.metadata;

import org.jspecify.annotations.NullMarked;
