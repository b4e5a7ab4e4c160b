/**
 * The Hub endpoint: the part of the Hugging Face Hub's protocol that loaders use, answered from a
 * volume of the Hub. Every read names repository, commit and path, and passes {@code HubAccess}.
 * Nothing here sends a request to the Hub itself; the volume's origin does.
 */
@NullMarked
package io.blockring.node.serve.hub;

import org.jspecify.annotations.NullMarked;
