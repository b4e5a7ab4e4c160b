/** Provides {@code az://}: Azure Blob Storage, through its REST API and Microsoft's credentials. */
@NullMarked
package io.blockring.origin.azure;

import org.jspecify.annotations.NullMarked;
