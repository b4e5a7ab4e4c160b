package io.blockring.origin;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An origin within a budget: every body waits for a grant of its bytes. Metadata and listings cost
 * nothing and are never refused.
 */
public record BudgetedOrigin(
    Origin origin, OriginBudget budget, Supplier<TrafficClass> trafficClass, Permits.Holder holder)
    implements Origin {
  /** Creates an origin whose requests count as readers' requests. */
  public BudgetedOrigin(Origin origin, OriginBudget budget) {
    this(origin, budget, () -> TrafficClass.READ, Permits.Holder.SELF);
  }

  @Override
  public Origin askedFor(ReadScope scope) {
    return new BudgetedOrigin(origin, budget, scope.forWhom(), scope.holder());
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    return asHolder(holder, () -> origin.head(key, deadlineNanos));
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    return within(maxBytes, deadlineNanos, () -> origin.getFirst(key, maxBytes, deadlineNanos));
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    return within(
        length,
        deadlineNanos,
        () -> origin.getRange(key, identity, size, offset, length, deadlineNanos));
  }

  @Override
  public boolean listsTreesCheaply() {
    return origin.listsTreesCheaply();
  }

  @Override
  public ListPage list(ListPage.Query query, long deadlineNanos) throws OriginException {
    return asHolder(holder, () -> origin.list(query, deadlineNanos));
  }

  @Override
  public String md5(String key, long deadlineNanos) throws OriginException {
    return asHolder(holder, () -> origin.md5(key, deadlineNanos));
  }

  @Override
  public @Nullable ObjectChecksum checksum(String key, Identity identity, long deadlineNanos)
      throws OriginException {
    return asHolder(holder, () -> origin.checksum(key, identity, deadlineNanos));
  }

  @Override
  public <T> @Nullable T unwrap(Class<T> type) {
    return origin.unwrap(type);
  }

  @Override
  public @Nullable OriginWriter writer() {
    return origin.writer();
  }

  @Override
  public void close() {
    origin.close();
  }

  private static <T extends @Nullable Object> T asHolder(
      Permits.Holder holder, ScopedValue.CallableOp<T, OriginException> request)
      throws OriginException {
    return ScopedValue.where(OriginLimiter.HOLDER, holder).call(request);
  }

  private Body within(
      int maxBytes, long deadlineNanos, ScopedValue.CallableOp<Body, OriginException> request)
      throws OriginException {
    OriginBudget.Grant grant = budget.take(maxBytes, trafficClass, holder, deadlineNanos);
    Body body = null;
    try {
      body = asHolder(holder, request);
      return new BudgetedBody(body, grant, holder);
    } finally {
      if (body == null) {
        grant.close();
      }
    }
  }

  private record BudgetedBody(Body body, OriginBudget.Grant grant, Permits.Holder holder)
      implements Body {
    @Override
    public ObjectMetadata metadata() {
      return body.metadata();
    }

    @Override
    public int length() {
      return body.length();
    }

    @Override
    public int read(ByteBuffer target) throws OriginException {
      int count = asHolder(holder, () -> body.read(target)); // A resumed body takes a permit.
      if (count > 0) {
        grant.received(count);
      }
      return count;
    }

    @Override
    public void close() {
      body.close();
      grant.close();
    }
  }
}
