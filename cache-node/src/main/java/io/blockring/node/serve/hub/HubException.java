package io.blockring.node.serve.hub;

import io.blockring.origin.OwnCluster;
import io.blockring.origin.hub.Access;
import io.blockring.origin.hub.Repository;

/** A refusal of the Hub endpoint, with the Hub's own status and error code. */
final class HubException extends Exception {
  private static final long serialVersionUID = 1L;

  final int status;

  /** The value of {@code X-Error-Code}; empty when the Hub has none for this case. */
  final String code;

  /** The commit that lacks a file, which lets the client remember that; else empty. */
  final String commit;

  HubException(int status, String message) {
    this(status, "", message, "");
  }

  private HubException(int status, String code, String message, String commit) {
    super(message);
    this.status = status;
    this.code = code;
    this.commit = commit;
  }

  static HubException ownCluster() {
    return new HubException(OwnCluster.STATUS, OwnCluster.CODE, OwnCluster.RULE, "");
  }

  static HubException notAllowed(String repository) {
    String why = " is not in the setting repositories of any volume of the Hub on this node";
    return new HubException(404, "RepoNotFound", repository + why, "");
  }

  /** Without a token the Hub answers 401, because the repository may be private. */
  static HubException refused(Repository repository, Access access, boolean hasToken) {
    if (access == Access.RENAMED) {
      return notAllowed(repository + " was renamed, and its new name");
    }
    if (access == Access.GATED) {
      String why =
          hasToken
              ? " is gated, and the Hub does not let your token read it"
              : " is gated: set HF_TOKEN to a token that may read it";
      return new HubException(hasToken ? 403 : 401, "GatedRepo", repository + why, "");
    }
    String why =
        hasToken
            ? " does not exist on the Hub, or your token may not read it"
            : " does not exist on the Hub, or it is private and needs HF_TOKEN";
    return new HubException(hasToken ? 404 : 401, "RepoNotFound", repository + why, "");
  }

  static HubException unknown(String what) {
    return new HubException(503, "the Hub cannot be asked, and " + what + " is not known here");
  }

  static HubException noRevision(Repository repository, String revision) {
    return new HubException(
        404, "RevisionNotFound", repository + " has no revision '" + revision + "'", "");
  }

  static HubException noEntry(Snapshot snapshot, String path) {
    String message =
        "%s has no '%s' in commit %s".formatted(snapshot.repository(), path, snapshot.commit());
    return new HubException(404, "EntryNotFound", message, snapshot.commit());
  }
}
