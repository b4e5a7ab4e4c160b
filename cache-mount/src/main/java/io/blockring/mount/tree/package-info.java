/**
 * Maps a volume's keys to the kernel's names, directories and inodes. Nothing here handles the
 * kernel's messages or the bytes of files.
 */
@NullMarked
package io.blockring.mount.tree;

import org.jspecify.annotations.NullMarked;
