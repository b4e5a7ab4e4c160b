package io.blockring.client.peer;

/** Why an exchange with a peer ended without its answer. Never leaves {@link PeerClient}. */
final class PeerFault extends Exception {
  private static final long serialVersionUID = 1L;

  /** What the fault says about the peer, and what the client does next. */
  enum Kind {
    /** The peer closed a connection that was idle, or whose reader was held up: try a new one. */
    STALE,
    /** The peer gives the rest from its extent: ask again for what is missing. */
    LAGGED,
    /** Bytes did not match their checksum: ask once more, and have the peer check its copy. */
    CHECKSUM,
    /** The connection was refused or reset, or the peer broke the protocol. */
    BROKEN,
    /** The peer sent no keep-alive for too long. */
    SILENT,

    /** The request was queued, and a member that the peer named has a copy. */
    COPIED,
    /** The peer sent stored bytes much more slowly than others do. */
    SLOW,
    /** The reader has left, or its deadline has passed. That says nothing about the peer. */
    GIVEN_UP
  }

  private final Kind kind;

  PeerFault(Kind kind, String message) {
    super(message, null, false, false);
    this.kind = kind;
  }

  static PeerFault broken(String message) {
    return new PeerFault(Kind.BROKEN, message);
  }

  Kind kind() {
    return kind;
  }
}
