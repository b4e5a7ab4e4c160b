package io.blockring.client.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A network link, by its folder in {@code /sys/class/net}. */
public record NetworkLink(Path path) {
  /** Returns its Mb/s; 0 or less if that is unknown. A virtual link invents its own speed. */
  public long megabits() {
    boolean isReal = Files.exists(path.resolve("device")) || Files.exists(path.resolve("bonding"));
    try {
      return isReal ? Long.parseLong(Files.readString(path.resolve("speed")).strip()) : 0;
    } catch (IOException | NumberFormatException e) {
      return 0;
    }
  }
}
