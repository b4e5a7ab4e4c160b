package io.blockring.store;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Sums the arrays that an object of the store reaches: the memory that grows with its blocks. */
final class Footprint {
  private static final int HEADER_BYTES = 16;
  private static final Map<Class<?>, Integer> ELEMENT_BYTES =
      Map.of(byte[].class, 1, char[].class, 2, int[].class, 4);

  private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());

  private Footprint() {}

  static long of(Object root) {
    return new Footprint().bytes(root);
  }

  private long bytes(@Nullable Object object) {
    if (object == null || !seen.add(object)) {
      return 0;
    }
    Class<?> type = object.getClass();
    return switch (object) {
      case BitSet bits -> bits.size() / Byte.SIZE;
      case List<?> list -> list.stream().mapToLong(element -> 8 + bytes(element)).sum();
      case Object[] array -> bytes(Arrays.asList(array));
      case Object array when type.isArray() ->
          HEADER_BYTES + (long) Array.getLength(array) * ELEMENT_BYTES.getOrDefault(type, 8);
      default -> isWalked(type) ? fields(object) : 0;
    };
  }

  /** The eviction order of a share has a fixed size. */
  private static boolean isWalked(Class<?> type) {
    return type.getName().startsWith(Footprint.class.getPackageName())
        && !type.isHidden()
        && !type.getSimpleName().equals("Order");
  }

  private long fields(Object object) {
    long sum = 0;
    for (Field field : object.getClass().getDeclaredFields()) {
      field.setAccessible(true);
      try {
        sum += Modifier.isStatic(field.getModifiers()) ? 0 : bytes(field.get(object));
      } catch (IllegalAccessException e) {
        throw new LinkageError(field.toString(), e);
      }
    }
    return sum;
  }
}
