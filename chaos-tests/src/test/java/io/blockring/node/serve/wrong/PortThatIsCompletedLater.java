package io.blockring.node.serve.wrong;

import io.blockring.node.serve.wrong.circle.PartOfAPort;

/** Breaks on purpose: a setter after construction, and a circle of packages. */
public final class PortThatIsCompletedLater {
  private Runnable listener = () -> {};

  public void onClose(Runnable later) {
    listener = later;
  }

  PartOfAPort part() {
    listener.run();
    return new PartOfAPort(this);
  }
}
