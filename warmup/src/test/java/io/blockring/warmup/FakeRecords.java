package io.blockring.warmup;

import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import io.blockring.wire.v1.WarmSetState;
import io.blockring.wire.v1.Warmup;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What a cluster remembers, however its members come and go; each runner has a view of its own that
 * ends with it.
 */
final class FakeRecords {
  private final Map<String, WarmSetEntry> entries = new LinkedHashMap<>();
  final List<Warmup> ends = new ArrayList<>(); // Guarded by this, as all here.
  private int runner;
  private String owners = "";

  /** Somebody asks for a set, for the first time. */
  synchronized void put(WarmSet.Builder set) {
    WarmSet checked = WarmSets.checked(set.build());
    WarmSetRecord record =
        WarmSetRecord.newBuilder().setSet(checked).setAskedEpochMillis(1).build();
    enter(checked.getName(), record, WarmSetState.getDefaultInstance());
  }

  private void enter(String id, WarmSetRecord record, WarmSetState state) {
    entries.put(id, new WarmSetEntry(id, record, state));
  }

  synchronized void remove(String name) {
    WarmSetEntry entry = Objects.requireNonNull(entries.get(name));
    enter(name, entry.record().toBuilder().setGoal(Goal.REMOVE).build(), entry.state());
  }

  synchronized void ownersAre(String text) {
    owners = text;
  }

  /** The newest run of a set and who owned what when it began. */
  synchronized WarmSetState state(String name) {
    @Nullable WarmSetEntry entry = entries.get(name);
    return entry == null ? WarmSetState.getDefaultInstance() : entry.state();
  }

  /** The node that runs everything has died; the next takes its place. */
  synchronized void killRunner() {
    runner++;
  }

  /** The records as the runner of now sees them. */
  synchronized WarmSetRecords view() {
    return new View(runner);
  }

  /** One runner's view. What it writes after its death never arrives. */
  private final class View implements WarmSetRecords {
    private final int number;

    View(int number) {
      this.number = number;
    }

    @Override
    public List<WarmSetEntry> all() {
      synchronized (FakeRecords.this) {
        return List.copyOf(entries.values());
      }
    }

    @Override
    public boolean isMine(String id) {
      synchronized (FakeRecords.this) {
        return number == runner;
      }
    }

    @Override
    public String owners() {
      synchronized (FakeRecords.this) {
        return owners;
      }
    }

    @Override
    public String self() {
      return "runner-" + number;
    }

    @Override
    public void edit(WarmSetEntry entry, UnaryOperator<WarmSetState> change) {
      synchronized (FakeRecords.this) {
        if (number == runner) {
          enter(entry.id(), entry.record(), change.apply(state(entry.id())));
        }
      }
    }

    @Override
    public void report(WarmSetEntry entry, String ownersThen, Warmup run) {
      synchronized (FakeRecords.this) {
        WarmSetRecords.super.report(entry, ownersThen, run);
        if (number == runner && WarmSets.isEnd(run.getState())) {
          ends.add(run);
        }
      }
    }

    @Override
    public void forget(WarmSetEntry entry) {
      synchronized (FakeRecords.this) {
        entries.remove(entry.id());
      }
    }
  }
}
