package io.blockring.client.read;

import io.blockring.client.names.BlockRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One range on its way into a borrowed buffer before its reader gets there. The reader and the
 * fetching thread both hold the buffer; it goes back when both are done.
 */
final class BufferedPrefetch extends ArrivingBlock implements Prefetch {
  private final BlockRange range;
  private final ByteBudget.Loan loan;
  private final CompletableFuture<Boolean> fetched = new CompletableFuture<>();
  private volatile boolean isAbandoned;

  private BufferedPrefetch(BlockRange range, ByteBudget.Loan loan) {
    super(range.length(), 0);
    this.range = range;
    this.loan = loan;
    begin(loan.buffer());
  }

  /** Starts to fetch, unless the process is too busy to do more than it is asked. */
  static @Nullable BufferedPrefetch start(
      BlockSource readPath, BlockRange range, ByteBudget budget, ReadScope scope) {
    ByteBudget.Loan loan = budget.borrowIfQuiet(scope.holder());
    if (loan == null) {
      return null;
    }
    BufferedPrefetch ahead = new BufferedPrefetch(range, loan);
    Thread.ofVirtual()
        .name("read-ahead-" + scope.traceId())
        .start(() -> ahead.fetch(readPath, scope));
    return ahead;
  }

  @Override
  public Answer copyTo(ByteSink reader, ReadScope scope) throws IOException {
    return copyTo(reader, 0, range.length(), this::tier, scope);
  }

  @Override
  public void close() {
    isAbandoned = true;
    fetched.thenRun(loan::close);
  }

  private void fetch(BlockSource readPath, ReadScope scope) {
    Answer answer = new Answer.Failed("read-ahead of " + range + " broke");
    try {
      answer = readPath.read(range, this, scope);
    } catch (IOException e) {
      answer = new Answer.Failed("the reader of " + range + " left");
    } finally {
      finish(answer);
      fetched.complete(true);
    }
  }

  /** Refuses more bytes once the reader has left, so that nothing is fetched for nobody. */
  @Override
  public ByteBuffer claim(int maxBytes) throws IOException {
    if (isAbandoned) {
      throw new IOException("reader left");
    }
    return super.claim(maxBytes);
  }
}
