/**
 * Directory trees as origins. Only this package reads the files of a volume, and it does so on
 * threads of its own.
 */
@NullMarked
package io.blockring.origin.file;

import org.jspecify.annotations.NullMarked;
