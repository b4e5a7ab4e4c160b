package io.blockring.node.admin.api;

import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Route;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.Declarable;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.node.config.SettingsException;
import io.blockring.node.volumes.DeclaredVolumes;
import io.blockring.node.volumes.OperationException;
import io.blockring.wire.v1.DeclaredChange;
import io.blockring.wire.v1.DeclaredChange.Change;
import io.blockring.wire.v1.DeclaredObject;
import io.blockring.wire.v1.DeclaredObject.Difference;
import io.blockring.wire.v1.DeclaredObject.Kind;
import io.blockring.wire.v1.DeclaredObject.State;
import io.blockring.wire.v1.DeclaredRecord;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Declares things in the cluster state, and says which are not as they were declared. What an
 * owner's document says is written before the thing itself, and removed after it: whatever breaks
 * off in between shows as drift, and the same request again ends it.
 */
public record DeclaredObjects(ClusterState clusterState, Map<Kind, Declarable> kinds) {
  private static final Set<State> DRIFT = Set.of(State.CHANGED, State.MISSING);
  private static final String OWNER = "[A-Za-z0-9][A-Za-z0-9._/-]{0,62}";

  /** Kind of the records with what each owner applied last; changes by hand differ from them. */
  private static final String APPLIED = "declared";

  public DeclaredObjects {
    kinds = new EnumMap<>(kinds);
  }

  /**
   * A request that names an owner speaks for that owner's document, and what it says is remembered
   * as applied; one that names none changes things by hand, which shows as drift.
   */
  public List<Route> routes() {
    String warmSet = "declared/warm-sets/{name}";
    return List.of(
        Route.of("GET", "declared", call -> Map.of("objects", all())),
        Route.of("GET", "volumes/{volume}", call -> one(Kind.VOLUME, call.variable("volume"))),
        Route.of("PUT", "volumes/{volume}", call -> put(Kind.VOLUME, call), "dry-run"),
        Route.of(
            "DELETE", "volumes/{volume}", call -> remove(Kind.VOLUME, call), "owner", "dry-run"),
        Route.of("PUT", warmSet, call -> put(Kind.WARM_SET, call), "dry-run"),
        Route.of("DELETE", warmSet, call -> remove(Kind.WARM_SET, call), "owner", "dry-run"));
  }

  private DeclaredChange put(Kind kind, Call call) throws OperationException {
    Call.Fields fields = call.fields("owner", "settings");
    String name = name(kind, call);
    String owner = owner(fields.text("owner", ""));
    return put(kind, name, owner, fields.settings("settings"), isDryRun(call));
  }

  private DeclaredChange remove(Kind kind, Call call) throws OperationException {
    return remove(kind, name(kind, call), owner(call.parameter("owner", "")), isDryRun(call));
  }

  private static String name(Kind kind, Call call) throws OperationException {
    return call.variable(kind == Kind.VOLUME ? "volume" : "name");
  }

  private static String owner(String owner) throws OperationException {
    if (!owner.isEmpty() && !owner.matches(OWNER)) {
      throw OperationException.badInput(
          "owner", owner, "1 to 63 letters, digits, dots, dashes, underscores and slashes");
    }
    return owner;
  }

  private static boolean isDryRun(Call call) throws OperationException {
    String given = call.parameter("dry-run", "false");
    return switch (given) {
      case "true" -> true;
      case "false" -> false;
      default -> throw OperationException.badInput("parameter dry-run", given, "true or false");
    };
  }

  /** Returns all objects by kind and name, those that were removed by hand included. */
  public List<DeclaredObject> all() {
    List<DeclaredObject> all = new ArrayList<>();
    kinds.forEach((kind, things) -> {
      SortedMap<String, Map<String, String>> now = things.all();

      SortedSet<String> names = new TreeSet<>(now.keySet());
      String prefix = key(kind, "").id();
      for (StateRecord record : clusterState.living(APPLIED)) {
        if (record.key().id().startsWith(prefix)) {
          names.add(record.key().id().substring(prefix.length()));
        }
      }
      names.forEach(name -> all.add(object(kind, name, applied(kind, name), now.get(name))));
    });
    return all;
  }

  /** How many things are not as their owner applied them last. */
  public long drifted() {
    return all().stream().filter(one -> DRIFT.contains(one.getState())).count();
  }

  public DeclaredObject one(Kind kind, String name) throws OperationException {
    Map<String, String> now = things(kind).all().get(name);
    DeclaredRecord applied = applied(kind, name);
    if (now == null && applied == null) {
      throw OperationException.notFound("no " + label(kind) + " '" + name + "' is declared");
    }
    return object(kind, name, applied, now);
  }

  private DeclaredObject object(
      Kind kind, String name, @Nullable DeclaredRecord applied, @Nullable Map<String, String> now) {
    List<Difference> differences =
        applied == null || now == null
            ? List.of()
            : things(kind).differences(name, applied.getSettingsMap(), now);
    State ofPresent = differences.isEmpty() ? State.AS_APPLIED : State.CHANGED;
    State state = applied == null ? State.BY_HAND : now == null ? State.MISSING : ofPresent;
    return DeclaredObject.newBuilder()
        .setKind(kind)
        .setName(name)
        .setOwner(applied == null ? "" : applied.getOwner())
        .setState(state)
        .putAllSettings(now == null ? Map.of() : now)
        .addAllDifferences(differences)
        .build();
  }

  /**
   * Declares an object, or changes it.
   *
   * @param owner empty for a change by hand
   * @param settings all of them: a missing key has its default
   * @param isDryRun checks and says what it would do
   * @throws OperationException of kind INVALID, naming every problem; CONFLICT when it is another
   *     owner's
   */
  public DeclaredChange put(
      Kind kind, String name, String owner, Map<String, String> settings, boolean isDryRun)
      throws OperationException {
    DeclaredRecord applied = requireOwned(kind, name, owner);
    Declarable things = things(kind);
    try {
      things.check(name, settings);
    } catch (SettingsException e) {
      throw new OperationException(
          OperationException.Kind.INVALID, String.join("\n", e.problems()));
    }
    Map<String, String> before = things.all().get(name);
    List<Difference> differences = things.differences(name, before, settings);
    boolean isSame = before != null && differences.isEmpty();
    if (!isDryRun) {
      DeclaredRecord now =
          DeclaredRecord.newBuilder().setOwner(owner).putAllSettings(settings).build();
      if (!owner.isEmpty() && !now.equals(applied)) {
        clusterState.put(key(kind, name), now.toByteString());
      }
      if (!isSame) {
        things.put(name, settings);
      }
    }
    String shownOwner = owner.isEmpty() && applied != null ? applied.getOwner() : owner;
    Change change = before == null ? Change.CREATED : isSame ? Change.UNCHANGED : Change.CHANGED;
    return change(kind, name, shownOwner, change, differences);
  }

  private static DeclaredChange change(
      Kind kind, String name, String owner, Change change, List<Difference> differences) {
    return DeclaredChange.newBuilder()
        .setKind(kind)
        .setName(name)
        .setOwner(owner)
        .setChange(change)
        .addAllDifferences(differences)
        .build();
  }

  public DeclaredChange remove(Kind kind, String name, String owner, boolean isDryRun)
      throws OperationException {
    DeclaredRecord applied = requireOwned(kind, name, owner);
    one(kind, name);
    if (!isDryRun) {
      things(kind).remove(name);
      if (!owner.isEmpty()) {
        clusterState.remove(key(kind, name));
      }
    }
    return change(kind, name, applied == null ? "" : applied.getOwner(), Change.REMOVED, List.of());
  }

  /** A change by hand may touch anything. A document may touch only its owner's objects. */
  private @Nullable DeclaredRecord requireOwned(Kind kind, String name, String owner)
      throws OperationException {
    DeclaredRecord applied = applied(kind, name);
    if (!owner.isEmpty() && applied != null && !applied.getOwner().equals(owner)) {
      throw OperationException.conflict(
          "%s '%s' is declared by %s, not by %s: take it out of one of both documents"
              .formatted(label(kind), name, applied.getOwner(), owner));
    }
    return applied;
  }

  private Declarable things(Kind kind) {
    return Objects.requireNonNull(kinds.get(kind));
  }

  private static String label(Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private @Nullable DeclaredRecord applied(Kind kind, String name) {
    StateRecord record = clusterState.get(key(kind, name));
    return record == null || record.isTombstone() ? null : record.read(DeclaredRecord.parser());
  }

  private static RecordKey key(Kind kind, String name) {
    String stored = kind == Kind.VOLUME ? DeclaredVolumes.KIND : label(kind);
    return new RecordKey(APPLIED, stored + "/" + name);
  }
}
