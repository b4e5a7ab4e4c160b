package io.blockring.warmup;

import io.blockring.client.names.Digest;
import io.blockring.client.units.Durations;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Validates warm sets, and interprets the messages that describe a set and its runs. */
public final class WarmSets {
  public static final int MAX_PATHS = 1_000;

  /** The freshness of names that never change. Any other freshness is a time, as in {@code 1d}. */
  public static final String IMMUTABLE = "immutable";

  private static final Duration MAX_FRESHNESS = Duration.ofDays(3650);
  private static final int MAX_PATTERNS = 100;
  private static final int MAX_PATTERN_LENGTH = 1024;
  private static final int MAX_REPLICAS = 3;
  private static final int MAX_ORIGIN_REQUESTS = 10_000;
  private static final long MAX_TTL_SECONDS = Duration.ofDays(3650).toSeconds();

  /** A set must fit into one record of the cluster state. */
  private static final int MAX_BYTES = 60_000;

  private static final Pattern NAME = Pattern.compile("(?![.]{1,2}$)[A-Za-z0-9._-]{1,100}");

  /** The priorities, in the order in which sets run. */
  private static final List<String> PRIORITIES = List.of("high", "normal", "low");

  private WarmSets() {}

  /**
   * Checks a set that somebody sent, and fills in what was left out.
   *
   * @throws IllegalArgumentException naming the field, its value and the limit
   */
  public static WarmSet checked(WarmSet sent) {
    WarmSet.Builder set = sent.toBuilder();
    set.setPriority(sent.getPriority().isEmpty() ? "normal" : sent.getPriority());
    set.setReplicas(Math.max(1, sent.getReplicas()));
    // The name of a volume alone means all of it.
    set.clearPaths();
    sent.getPathsList().forEach(path -> set.addPaths(path.indexOf('/', 1) < 0 ? path + "/" : path));

    String name = set.getName();
    require(NAME.matcher(name).matches(), "name", name, "1 to 100 of A-Za-z0-9._-, not . or ..");
    requireAtMost("number of paths", set.getPathsCount(), MAX_PATHS);
    require(set.getPathsCount() > 0, "paths", "", "at least one path");
    for (String path : sent.getPathsList()) {
      require(path.matches("(?s)/[^/].*"), "paths", path, "/VOLUME or /VOLUME/PREFIX");
    }
    requireAtMost("number of include", set.getIncludeCount(), MAX_PATTERNS);
    requireAtMost("number of exclude", set.getExcludeCount(), MAX_PATTERNS);
    Stream.concat(sent.getIncludeList().stream(), sent.getExcludeList().stream())
        .forEach(
            pattern -> requireAtMost("length of a pattern", pattern.length(), MAX_PATTERN_LENGTH));
    requireAtMost("replicas", sent.getReplicas(), MAX_REPLICAS);
    requireAtMost("maxOriginRequests", set.getMaxOriginRequests(), MAX_ORIGIN_REQUESTS);
    requireAtMost("ttlSeconds", set.getTtlSeconds(), MAX_TTL_SECONDS);
    requireAtMost("bytesPerSecond", set.getBytesPerSecond(), Long.MAX_VALUE);
    requireAtMost("bytes of all fields", set.build().getSerializedSize(), MAX_BYTES);
    String priority = set.getPriority();
    require(PRIORITIES.contains(priority), "priority", priority, "high, normal or low");
    if (!set.getSchedule().isEmpty()) {
      set.setSchedule(CronSchedule.parse(set.getSchedule()).text());
    }
    set.setFreshness(checkedFreshness(set.getFreshness()));
    boolean isForgotten = set.getTtlSeconds() > 0;
    require(
        !isForgotten || set.getPin() || !set.getFreshness().isEmpty() || isLasting(set.build()),
        "ttlSeconds",
        Long.toString(set.getTtlSeconds()),
        "0 without keep, pin, freshness or schedule");
    return set.build();
  }

  private static String checkedFreshness(String sent) {
    if (sent.isEmpty() || sent.equals(IMMUTABLE)) {
      return sent;
    }
    Duration time;
    try {
      time = Durations.parse(sent.replaceFirst("^ttl:", "")); // A volume spells it so.
    } catch (IllegalArgumentException e) {
      time = Duration.ZERO; // The message below names both forms.
    }
    require(
        time.isPositive() && time.compareTo(MAX_FRESHNESS) <= 0,
        "freshness",
        sent,
        "immutable, or a time above 0 and up to 3650d, as in 24h");
    return Durations.format(time);
  }

  /**
   * Returns a name for a checked set that has a freshness and no name. The same command gets the
   * same name again, also with another freshness, so that its set replaces the earlier one.
   */
  public static String nameFor(WarmSet set) {
    List<Object> what =
        List.of(
            set.getPathsList().stream().map(path -> path.replaceFirst("/$", "")).sorted().toList(),
            set.getIncludeList(),
            set.getExcludeList(),
            set.getPin(),
            set.getKeep(),
            set.getSchedule());
    return "w-%016x".formatted(Digest.of("warm set", what.toString()).high());
  }

  private static void requireAtMost(String field, long value, long max) {
    require(value >= 0 && value <= max, field, Long.toString(value), "at most " + max);
  }

  private static void require(boolean isRight, String field, String value, String limit) {
    if (!isRight) {
      throw new IllegalArgumentException(field + " is '" + value + "', but must be " + limit);
    }
  }

  /** Whether a set is run more than once. */
  public static boolean isLasting(WarmSet set) {
    return set.getKeep() || !set.getSchedule().isEmpty();
  }

  /** Whether runs of a set pin blocks: a dry run only asks whether there is room for its pins. */
  public static boolean hasPins(WarmSet set) {
    return set.getPin() && !set.getDryRun() && !set.getVerify();
  }

  /** Whether a set gives its paths a freshness: a dry run or a verification changes nothing. */
  public static boolean hasFreshness(WarmSet set) {
    return !set.getFreshness().isEmpty() && !set.getDryRun() && !set.getVerify();
  }

  /** Whether a run in this state has ended. A run whose node died never gets such a state. */
  public static boolean isEnd(Warmup.State state) {
    return switch (state) {
      case WAITING, PAUSED, LISTING, FETCHING, CHECKING, UNRECOGNIZED -> false;
      case COMPLETE, FITS, INCOMPLETE, DOES_NOT_FIT, CANCELLED -> true;
      case VERIFIED, DIFFERENT, NO_CHECKSUM, PARTIAL, NOT_FOUND -> true;
    };
  }

  public static long endedEpochMillis(Warmup run) {
    return run.getStartedEpochMillis() + run.getElapsedMillis();
  }

  /** Returns the place of a set's priority: 0 for the sets that run first. */
  static int rank(WarmSet set) {
    return PRIORITIES.indexOf(set.getPriority());
  }

  /** Accepts a path that matches an include pattern (if the set has any) and no exclude pattern. */
  static Predicate<String> filter(WarmSet set) {
    List<Glob> include = set.getIncludeList().stream().map(Glob::new).toList();
    List<Glob> exclude = set.getExcludeList().stream().map(Glob::new).toList();
    return path -> (include.isEmpty() || matchesAny(include, path)) && !matchesAny(exclude, path);
  }

  private static boolean matchesAny(List<Glob> patterns, String path) {
    return patterns.stream().anyMatch(pattern -> pattern.matches(path));
  }

  /** Returns a test for the paths that belong to a set. */
  static Predicate<String> taken(WarmSet set) {
    Predicate<String> filter = filter(set);
    return path ->
        set.getPathsList().stream().anyMatch(root -> path.equals(root) || isBelow(path, root))
            && filter.test(path);
  }

  /** Returns the paths that lie below no other path of the set, so that each object counts once. */
  static List<String> outermostPaths(WarmSet set) {
    List<String> paths = set.getPathsList();
    return paths.stream()
        .distinct()
        .filter(path -> paths.stream().noneMatch(other -> isBelow(path, other)))
        .toList();
  }

  private static boolean isBelow(String path, String other) {
    return !path.equals(other) && path.startsWith(other.endsWith("/") ? other : other + "/");
  }
}
