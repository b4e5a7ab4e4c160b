package io.blockring.origin;

import com.google.common.collect.Maps;
import io.blockring.client.flow.Permits;
import io.blockring.client.read.OriginException.Kind;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Requests to one origin and their outcomes, since the process's start. Metrics read them at any
 * time, and only origins write them.
 */
public final class OriginCounters {
  /** Requests answered as asked, to the last byte. Every request is counted under one outcome. */
  public final LongAdder succeeded = new LongAdder();

  /** Requests whose reader closed the body before its end, or whose outcome another one has. */
  public final LongAdder abandoned = new LongAdder();

  /** Requests that repeated or hedged another. */
  public final LongAdder retries = new LongAdder();

  /** Body bytes given to readers. */
  public final LongAdder bytes = new LongAdder();

  /** Callers sent away without a request, because the queue was full or their deadline came. */
  public final LongAdder shed = new LongAdder();

  /** Requests running now, with their bodies. */
  public final LongAdder inFlight = new LongAdder();

  /** Callers waiting now for a permit. */
  public final LongAdder waiting = new LongAdder();

  /** How many requests may run at once now. */
  public final AtomicInteger concurrencyLimit = new AtomicInteger();

  /** The bucket's own clock at its last listing, in whole seconds; 0 when it is not known. */
  public final AtomicLong lastListingEpochMillis = new AtomicLong();

  private final Map<Kind, LongAdder> failed =
      Maps.toMap(List.of(Kind.values()), _ -> new LongAdder());

  /** The pool of the origin that was opened last. */
  volatile @Nullable Permits pool;

  /** Requests that failed in this way; each attempt counts. */
  public LongAdder failed(Kind kind) {
    return Objects.requireNonNull(failed.get(kind));
  }

  /** See {@link Permits#shortage}. */
  public @Nullable String shortage() {
    Permits requests = pool;
    return requests == null ? null : requests.shortage();
  }

  /** Grows while the origin works. "Not found" is an answer too. */
  public long progress() {
    return succeeded.sum() + failed(Kind.NOT_FOUND).sum() + bytes.sum();
  }
}
