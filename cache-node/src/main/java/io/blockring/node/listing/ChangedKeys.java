package io.blockring.node.listing;

import io.blockring.client.cluster.ControlClient;
import io.blockring.client.namespace.MountId;
import io.blockring.client.namespace.ObjectName;
import io.blockring.client.origin.OriginLocation;
import io.blockring.node.config.MountSettings;
import io.blockring.node.http.admin.BucketEvents.ChangedObject;
import io.blockring.node.http.admin.OperationException;
import io.blockring.node.membership.Cluster;
import io.blockring.node.membership.Member;
import io.blockring.node.read.MountTable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keys that events of buckets named. Every member forgets their versions, so that the next read
 * asks the bucket. A member that cannot be told forgets all versions of those mounts once it
 * answers.
 */
public final class ChangedKeys implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ChangedKeys.class);

  /** Keys that may wait; a sender of more is told to come back. */
  static final int MOST_WAITING = 100_000;

  private static final int BATCH = 2_000;

  /** As the request says it. */
  private static final List<String> EVERY_KEY = List.of();

  private static final Duration CALL_DEADLINE = Duration.ofSeconds(3);
  private static final Duration TRIES_APART = Duration.ofSeconds(1);

  private final MountTable mounts;
  private final Function<String, @Nullable MountSettings> settingsOf;
  private final Cluster cluster;
  private final ControlClient client;
  private final BiConsumer<MountId, List<String>> forget;
  private final Set<ObjectName> waiting = new LinkedHashSet<>(); // guarded by itself

  /** Mounts whose versions a member has yet to forget, by its id. */
  private final Map<String, Set<MountId>> missed = new ConcurrentHashMap<>();

  private final LongAdder told = new LongAdder();
  private final Thread thread;

  /**
   * @param settingsOf a mount, for its bucket; null when it has none
   * @param forget lets the next open of these keys ask the bucket, on this node
   */
  public ChangedKeys(
      MountTable mounts,
      Function<String, @Nullable MountSettings> settingsOf,
      Cluster cluster,
      ControlClient control,
      BiConsumer<MountId, List<String>> forget) {
    this.mounts = mounts;
    this.settingsOf = settingsOf;
    this.cluster = cluster;
    this.client = control;
    this.forget = forget;
    this.thread = Thread.ofPlatform().name("changed-keys").daemon().unstarted(this::run);
  }

  public void start() {
    thread.start();
  }

  /**
   * Takes all keys or, when there is no room, none.
   *
   * @throws OperationException of kind NOT_FOUND when no mount is of one of the buckets, BUSY when
   *     too many wait
   */
  public void add(List<ChangedObject> objects) throws OperationException {
    Set<ObjectName> names = new LinkedHashSet<>();
    for (ChangedObject object : objects) {
      names.addAll(names(object));
    }
    synchronized (waiting) {
      if (waiting.size() + names.size() > MOST_WAITING) {
        throw new OperationException(
            OperationException.Kind.BUSY,
            waiting.size() + " changed keys wait, limit " + MOST_WAITING);
      }
      waiting.addAll(names);
      waiting.notifyAll();
    }
  }

  /**
   * The names that an object of a bucket has in mounts; none when it is outside of their prefix.
   */
  private Set<ObjectName> names(ChangedObject object) throws OperationException {
    Set<ObjectName> names = new HashSet<>();
    Set<String> buckets = new TreeSet<>();
    for (MountTable.Bound bound : mounts.all()) {
      MountSettings settings = settingsOf.apply(bound.mount().name());
      if (settings != null
          && settings.truth().location() instanceof OriginLocation.Bucket(var bucket, var prefix)) {
        buckets.add(bucket);
        if (bucket.equals(object.bucket())
            && object.key().startsWith(prefix)
            && object.key().length() > prefix.length()) {
          names.add(new ObjectName(bound.mount().id(), object.key().substring(prefix.length())));
        }
      }
    }
    if (!buckets.contains(object.bucket())) {
      throw new OperationException(
          OperationException.Kind.NOT_FOUND,
          "no mount is of bucket '" + object.bucket() + "'; there are mounts of " + buckets);
    }
    return names;
  }

  /** Keys that wait now. */
  public int waiting() {
    synchronized (waiting) {
      return waiting.size();
    }
  }

  /** Keys of which the members know. */
  public long told() {
    return told.sum();
  }

  private void run() {
    try {
      while (true) {
        List<ObjectName> batch = take();
        Map<MountId, List<String>> keys =
            batch.stream()
                .collect(
                    Collectors.groupingBy(
                        ObjectName::mount,
                        Collectors.mapping(ObjectName::key, Collectors.toList())));
        keys.forEach(forget);
        if (!keys.isEmpty() || !missed.isEmpty()) {
          tellOthers(keys);
        }
        told.add(batch.size());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closing
    }
  }

  /** Returns none when some member has to be tried again. */
  private List<ObjectName> take() throws InterruptedException {
    synchronized (waiting) {
      if (waiting.isEmpty()) {
        waiting.wait(TRIES_APART.toMillis());
      }
      List<ObjectName> batch = new ArrayList<>();
      for (Iterator<ObjectName> next = waiting.iterator();
          next.hasNext() && batch.size() < BATCH; ) {
        batch.add(next.next());
        next.remove();
      }
      return batch;
    }
  }

  private void tellOthers(Map<MountId, List<String>> keys) {
    try (ExecutorService calls = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Member member : cluster.view().members()) {
        if (!member.isSelf()) {
          calls.execute(() -> tell(member, keys));
        }
      }
    }
  }

  private void tell(Member member, Map<MountId, List<String>> keys) {
    Map<MountId, List<String>> all = new HashMap<>(keys);
    missed.getOrDefault(member.id(), Set.of()).forEach(mount -> all.put(mount, EVERY_KEY));
    if (all.isEmpty()) {
      return;
    }
    try {
      if (!member.isAlive()) {
        throw new IOException("it is away");
      }
      for (Map.Entry<MountId, List<String>> one : all.entrySet()) {
        client.forgetVersions(
            member.address().control(), one.getKey(), one.getValue(), CALL_DEADLINE);
      }
      missed.remove(member.id());
    } catch (IOException e) {
      log.debug("{} does not know yet which keys changed: {}", member.id(), e.getMessage());
      missed.put(member.id(), all.keySet());
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
