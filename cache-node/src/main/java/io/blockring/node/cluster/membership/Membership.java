package io.blockring.node.cluster.membership;

import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A group of processes that notices quickly who comes and goes. Its word is only a hint: a member
 * that it misses may be alive. Nothing is stored in it.
 */
public interface Membership extends AutoCloseable {

  /**
   * Joins in the background and keeps trying; returns at once.
   *
   * @param members the addresses of the members that are alive, by node id. No others are used,
   *     because each one that hangs would delay a join or a merge by seconds
   * @param onChange is called after {@link #present} has changed; must not block
   */
  void start(String nodeId, Supplier<Map<String, MemberAddress>> members, Runnable onChange);

  /** Returns the node ids in the group, including this node's once it has joined. Never blocks. */
  Set<String> present();

  /** Lets in the connection that a member vouched for; false when none has this challenge. */
  boolean admit(String challenge);

  /** Leaves the group. The others notice at once. */
  @Override
  void close();
}
