package io.blockring.node.serve.blocks;

import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.read.ReadLog;
import io.blockring.node.read.ServedBlocks;
import io.blockring.node.serve.http.ConnectionLimit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * What all connections of one port share.
 *
 * @param admission what a request must show
 * @param ring this node's ring, as a fingerprint; empty while it has none
 * @param otherRing called for a reader's fingerprint that is not ours; must not block
 */
record PortContext(
    BlockPortSettings settings,
    PeerAdmission admission,
    ServedBlocks service,
    ServedWrites writes,
    BlockPortCounters counters,
    SendQueue queue,
    ConnectionLimit connections,
    ReadLog log,
    Supplier<String> ring,
    Consumer<String> otherRing) {}
