package io.blockring.client.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.flow.Permits;
import io.blockring.client.flow.Permits.Holder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ByteBudgetTest {
  private static final int BUFFER = 4_096;
  private final ByteBudget budget = new ByteBudget(8L * BUFFER, BUFFER);

  @Test
  void refuses_when_no_buffer_comes_free_and_counts_it() {
    List<ByteBudget.Loan> loans = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      loans.add(Objects.requireNonNull(budget.borrow(Permits.Holder.SELF, 0)));
    }
    assertThat(budget.borrow(Permits.Holder.SELF, 1)).isNull();
    assertThat(budget.refusals()).isEqualTo(1);
    loans.get(0).close();
    loans.get(0).close();
    assertThat(budget.bytesInFlight()).as("closed twice, free once").isEqualTo(7L * BUFFER);
    assertThatThrownBy(loans.get(0)::buffer).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void a_buffer_that_cannot_be_made_is_not_on_loan() {
    ByteBudget starved =
        new ByteBudget(
            8L * BUFFER,
            BUFFER,
            _ -> {
              throw new OutOfMemoryError("Cannot reserve direct buffer memory");
            });

    assertThatThrownBy(() -> starved.borrow(Holder.SELF, 0)).isInstanceOf(OutOfMemoryError.class);
    assertThatThrownBy(() -> starved.borrowForSave(Holder.SELF))
        .isInstanceOf(OutOfMemoryError.class);
    assertThat(starved.pools()).allMatch(pool -> pool.inUse() == 0);
  }

  @Test
  void one_holder_leaves_spare_buffers_to_another_and_has_some_for_work_that_waits_for_nobody() {
    ByteBudget large = new ByteBudget(64L * BUFFER, BUFFER);
    Permits.Holder greedy = new Permits.Holder("a", "10.0.0.9");
    Permits.Holder other = new Permits.Holder("b", "10.0.0.9");

    assertThat(Stream.generate(() -> large.borrowIfQuiet(greedy)).takeWhile(Objects::nonNull))
        .hasSize(42);
    assertThat(large.borrowIfQuiet(other)).isNotNull();
    assertThat(Stream.generate(() -> large.borrow(greedy, 0)).takeWhile(Objects::nonNull))
        .hasSize(14);
    assertThat(large.borrowSpare(other, 0)).isNotNull();
    assertThat(large.borrow(other, 0)).isNotNull();
  }

  @Test
  void the_last_quarter_is_for_work_that_must_have_a_buffer_however_many_ask_at_once()
      throws Exception {
    int asking = 8;
    try (var executor = Executors.newFixedThreadPool(asking)) {
      for (int round = 0; round < 20_000; round++) {
        CyclicBarrier start = new CyclicBarrier(asking);
        Callable<ByteBudget.Loan> ask =
            () -> {
              start.await();
              return budget.borrowIfQuiet(Permits.Holder.SELF);
            };
        List<ByteBudget.Loan> loans = new ArrayList<>();
        for (Future<ByteBudget.Loan> answer :
            executor.invokeAll(Collections.nCopies(asking, ask))) {
          if (answer.get() != null) {
            loans.add(answer.get());
          }
        }
        assertThat(loans).as("round " + round).hasSize(6);
        loans.forEach(ByteBudget.Loan::close);
      }
    }
  }

  @Test
  void slow_readers_of_stored_blocks_leave_buffers_to_fills_and_hints() {
    ByteBudget large = new ByteBudget(63L * BUFFER, BUFFER);
    for (int host = 0; host < 63; host++) {
      large.borrowForLoad(new Holder("reader", "host-" + host));
    }

    assertThat(large.bytesInFlight()).isBetween(16L * BUFFER, 21L * BUFFER);
    assertThat(large.borrowSpare(Holder.SELF, 0)).isNotNull();
    assertThat(large.tryHinted(Holder.SELF)).isNotNull();
  }

  @Test
  void sending_from_a_fill_leaves_the_last_quarter_alone() {
    ByteBudget twelve = new ByteBudget(12 * 4096, 4096);
    Runnable giveBack = Objects.requireNonNull(twelve.trySending(Permits.Holder.SELF));
    Permits spare = twelve.pools().get(1);
    assertThat(spare.inUse()).isOne();
    giveBack.run();
    assertThat(spare.inUse()).isZero();
  }

  @Test
  void saved_blocks_that_wait_only_for_a_disk_leave_the_last_quarter_free() {
    ByteBudget twelve = new ByteBudget(12L * BUFFER, BUFFER);
    List<ByteBudget.Loan> waiting = new ArrayList<>();
    for (ByteBudget.Loan loan; (loan = twelve.borrowForSave(Holder.SELF)) != null; ) {
      loan.endSave();
      waiting.add(loan);
    }
    assertThat(waiting).hasSize(9);
    waiting.forEach(ByteBudget.Loan::close);
    assertThat(twelve.pools()).extracting(Permits::inUse).containsOnly(0);
  }

  @Test
  void each_kind_of_work_has_its_part_of_the_buffers() {
    ByteBudget twelve = new ByteBudget(12L * BUFFER + 1, BUFFER);
    assertThat(twelve.totalBytes()).isEqualTo(12L * BUFFER);
    assertThat(twelve.buffers()).isEqualTo(12);
    assertThat(twelve.pools()).extracting(Permits::limit).containsExactly(12, 9, 6, 4, 6);
    assertThat(
            Stream.generate(() -> twelve.borrowForSave(Holder.SELF))
                .limit(99)
                .filter(Objects::nonNull))
        .hasSize(6);
    assertThat(
            Stream.generate(() -> twelve.borrowForLoad(Holder.SELF))
                .limit(99)
                .filter(Objects::nonNull))
        .as("the last quarter stays free")
        .hasSize(3);
    assertThat(twelve.isQuiet()).isFalse();
    assertThat(twelve.trySending(Holder.SELF)).isNull();
    assertThat(new ByteBudget(4, 1).buffers()).isEqualTo(4);
    assertThatThrownBy(() -> new ByteBudget(3, 1)).hasMessageContaining("needs 4");
  }

  @Test
  void a_refused_caller_keeps_no_permit_and_an_interrupted_one_stays_interrupted() {
    for (int i = 0; i < 8; i++) {
      budget.borrow(Holder.SELF, 0);
    }
    Thread.currentThread().interrupt();
    assertThat(budget.borrowSpare(Holder.SELF, 60_000)).isNull();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(budget.pools()).extracting(Permits::inUse).containsExactly(8, 0, 0, 0, 0);

    ByteBudget other = new ByteBudget(8L * BUFFER, BUFFER);
    other.pools().get(1).request(Holder.SELF, 6);
    assertThat(other.borrowForLoad(Holder.SELF)).isNull();
    assertThat(other.pools()).extracting(Permits::inUse).containsExactly(0, 6, 0, 0, 0);
  }

  @Test
  void a_buffer_is_aligned_and_comes_back_cleared() {
    ByteBuffer first;
    try (ByteBudget.Loan loan = budget.borrow(Holder.SELF, 0)) {
      first = Objects.requireNonNull(loan).buffer().putInt(7);
    }
    assertThat(first.alignmentOffset(0, 4096)).isZero();
    assertThat(Objects.requireNonNull(budget.borrow(Holder.SELF, 0)).buffer()).isSameAs(first);
    assertThat(first.remaining()).isEqualTo(BUFFER);
  }

  @Test
  void a_save_gets_a_buffer_that_comes_free_soon_and_else_gives_up() {
    ByteBudget four = new ByteBudget(4L * BUFFER, BUFFER);
    AtomicInteger tries = new AtomicInteger();
    assertThat(
            four.borrowSoon(
                () -> tries.incrementAndGet() < 3 ? null : four.borrowForSave(Holder.SELF)))
        .isNotNull();
    assertThat(four.borrowSoon(() -> null)).isNull();
  }

  @Test
  void saves_may_pause_for_15_seconds_however_many_parts_wait_at_once() {
    ByteBudget four = new ByteBudget(4L * BUFFER, BUFFER);
    long began = System.nanoTime();
    long longAgo = -7_200_000_000_000L;
    long pausedMillis = 0;
    // Ten parts ask within each pause of 10 ms.
    while (pausedMillis < 3_600_000 && four.mayPause(longAgo + (pausedMillis + 1) * 1_000_000)) {
      pausedMillis++;
    }
    long refilledMillis = (System.nanoTime() - began) / 5_000_000;
    assertThat(pausedMillis).isBetween(15_000L, 15_010 + refilledMillis);

    AtomicInteger tries = new AtomicInteger();
    four.borrowSoon(() -> {
      tries.incrementAndGet();
      return null;
    });
    long refilledPauses = (System.nanoTime() - began) / 50_000_000;
    assertThat(tries.get() - 1L).isBetween(0L, 1 + refilledPauses);
  }
}
