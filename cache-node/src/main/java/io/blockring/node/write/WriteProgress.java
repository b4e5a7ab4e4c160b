package io.blockring.node.write;

import io.blockring.wire.v1.WriteReply;
import java.util.concurrent.atomic.AtomicBoolean;

/** How far a mount's change has got, for the keep-alives of its call. Safe for many threads. */
public final class WriteProgress {
  private final AtomicBoolean hasAdvanced = new AtomicBoolean();
  private volatile String awaited = "its other writes";

  void advanced() {
    hasAdvanced.set(true);
  }

  /** Notes that a step has ended, and names what the next one waits for. */
  void awaits(String part) {
    awaited = part;
    advanced();
  }

  /** Returns what has happened since the last keep-alive. */
  public WriteReply keepAlive() {
    return WriteReply.newBuilder()
        .setIsWorking(true)
        .setHasAdvanced(hasAdvanced.getAndSet(false))
        .setMessage(awaited)
        .build();
  }
}
