package io.blockring.node.config;

import io.blockring.node.config.LimitSettings.Pool;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Writes the reference page of all settings from {@code settings.yaml}. */
final class SettingsReference {
  /** What a section is for, its name, its keys. */
  private static final Pattern SECTION =
      Pattern.compile("((?:# .*\\n)+)((\\w+):\\n(?:(?: .*)?\\n)+)");

  private static final String HEAD =
      """
      # Settings

      <!-- Generated from settings.yaml; `SettingsReferenceTest` says how to write it again. -->

      These are all keys with their defaults. Write into your file only what you change.

      A node reads one YAML file (`--config=FILE` or `BLOCKRING_CONFIG`), then the environment, then flags. The later wins,
      key by key.

      | in the file | as a flag | in the environment |
      |---|---|---|
      | `limits:` `{bytesInFlight: 64MiB}` | `--limits.bytesInFlight=64MiB` | `BLOCKRING_LIMITS_BYTES_IN_FLIGHT=64MiB` |
      | `volumes:` `{models: {replicas: 2}}` | `--volumes.models.replicas=2` | `BLOCKRING_VOLUMES_MODELS_REPLICAS=2` |
      | `security:` `{hostNames: [a, b]}` | `--security.hostNames=a,b` | `BLOCKRING_SECURITY_HOST_NAMES=a,b` |
      | `store:` `{disks: [{path: /ssd}]}` | `--store.disks.0.path=/ssd` | `BLOCKRING_STORE_DISKS_0_PATH=/ssd` |

      A node with a mistake in its settings does not start. It names all mistakes at once, each with its place.

      - **Sizes** are whole numbers of bytes, or of KB, MB, GB, TB (powers of 1000) or KiB, MiB, GiB, TiB (powers of 1024).
      - **Durations** are whole numbers with `ms`, `s`, `m`, `h` or `d`.
      - **Secrets** stand in files of their own or in the vendors' variables, never in a node's settings.
      - **Keys of version 0.3** that are gone cost a warning at the start. [The upgrade page](../operate/upgrade.md#from-version-03-fewer-settings) lists them.
      """;

  private static final String THREADS =
      """

      ## Threads

      `limits.cpu` sizes every pool whose threads compute or move bytes. Without it a node takes
      [its share of the host](../operate/limits.md#the-default-share), and has at least two event loops for each port of
      readers, four readers and two writers for each disk.

      Other threads mostly sleep: about twenty of Hazelcast; three of each disk (flush, scrub, pages); one each for the
      admin port, membership, the cluster state, alarms of peers, and files of the state directory. A volume on a
      directory has 8 threads for each processor and at least 64, which wait for its file system. All other origins share half as
      many event loops as there are processors.
      """;

  private static final int[] CPUS = {2, 8, 32};

  private SettingsReference() {}

  /** The page, in Markdown. */
  static String page() throws SettingsException {
    StringBuilder page = new StringBuilder(HEAD);
    Matcher section = SECTION.matcher(Settings.yaml());
    while (section.find()) {
      page.append("\n## ").append(section.group(3)).append("\n\n");
      page.append(section.group(1).replaceAll("(?m)^# ", ""));
      page.append("\n```yaml\n").append(section.group(2).stripTrailing()).append("\n```\n");
    }
    page.append(THREADS).append("\n| threads for | of the processors |");
    for (int cpus : CPUS) {
      page.append(" at ").append(cpus).append(" |");
    }
    page.append("\n|---|---|").append("---:|".repeat(CPUS.length)).append('\n');
    for (Pool pool : Pool.values()) {
      page.append("| ").append(row(pool)).append(" |");
      for (int cpus : CPUS) {
        page.append(' ')
            .append(
                Settings.read(List.of("--limits.cpu=" + cpus), Map.of(), _ -> {})
                    .limits()
                    .threads(pool))
            .append(" |");
      }
      page.append('\n');
    }
    return page.toString();
  }

  private static String row(Pool pool) {
    return switch (pool) {
      case REQUESTS -> "requests and fills (carriers of virtual threads) | as many";
      case BACKGROUND -> "warm-ups (nice carriers of virtual threads) | half";
      case BLOCK_LOOPS -> "event loops of the block port | half";
      case S3_LOOPS -> "event loops of the S3 port | half";
      case CONTROL_LOOPS -> "event loops of the control port | a quarter, at most 8";
      case DISK_READS -> "reads of each disk | half, 2 to 16";
      case DISK_WRITES -> "writes of each disk | a quarter, at most 4";
      case COMMON -> "the JVM's common pool | a quarter, at most 8";
    };
  }
}
