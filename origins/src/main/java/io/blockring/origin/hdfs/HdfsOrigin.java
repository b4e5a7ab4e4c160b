package io.blockring.origin.hdfs;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.TreePage;
import io.blockring.origin.hdfs.HdfsClient.Batch;
import io.blockring.origin.hdfs.HdfsClient.Status;
import io.blockring.origin.remote.ConfirmedBody;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.FileSystemOrigin;
import io.blockring.origin.remote.Range;
import io.blockring.origin.remote.RangeCheck;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * A directory of HDFS as a volume's origin. HDFS has no conditional read, so the name node is asked
 * before and after a read, and no byte is given out before the second answer.
 */
final class HdfsOrigin extends FileSystemOrigin<Status> {
  /** A checksum asks a data node for each block in turn, and has only the time of one request. */
  private static final long MAX_CHECKSUM_BYTES = 8L << 30;

  private final String root;
  private final HdfsSession session;

  HdfsOrigin(OriginSettings settings, OriginCounters counters, HdfsSession session) {
    super(settings, counters, session);
    this.root = settings.location().prefix();
    this.session = session;
  }

  /** Takes a path without its first slash. {@code /.reserved} would lead to any file by its id. */
  static boolean isPath(String path) {
    return !(path + "/").startsWith(".reserved/")
        && Arrays.stream(path.split("/", -1))
            .noneMatch(part -> List.of("", ".", "..").contains(part) || part.contains(":"));
  }

  @Override
  public ListPage list(ListPage.Query query, long deadlineNanos) throws OriginException {
    TreePage page = new TreePage(query);
    HdfsListing.Directories directories =
        (key, after) ->
            ask("list", key, deadlineNanos, () -> children(session.client(), key, after));
    new HdfsListing(directories, page, hasIdentities)
        .walk(page.prefix.substring(0, page.prefix.lastIndexOf('/') + 1));
    return page.page();
  }

  @Override
  public @Nullable ObjectChecksum checksum(String key, Identity identity, long deadlineNanos)
      throws OriginException {
    Callable<Optional<ObjectChecksum>> task =
        () -> {
          Status file = find(key);
          boolean isWanted =
              identity.equals(file.identity())
                  && file.size() > 0
                  && file.size() <= MAX_CHECKSUM_BYTES;
          var sum = isWanted ? session.client().checksum("/" + root + key, file.size()) : null;
          confirm(key, identity, file.size());
          return Optional.ofNullable(sum);
        };
    try {
      return ask("checksum", key, deadlineNanos, task).orElse(null);
    } catch (OriginException e) {
      if (e.kind() == Kind.CHANGED || e.kind() == Kind.NOT_FOUND) {
        return null;
      }
      throw e;
    }
  }

  @Override
  public void close() {
    super.close();
    session.close();
  }

  @Override
  protected Body read(
      String key,
      long offset,
      int length,
      boolean isPinned,
      long deadlineNanos,
      Callable<Status> find)
      throws OriginException {
    Body body = super.read(key, offset, length, isPinned, deadlineNanos, find);
    // The last chunk brings the confirmation.
    return hasIdentities && body.length() > 0 ? new ConfirmedBody(body, _ -> {}) : body;
  }

  @Override
  protected Download<RangeCheck.Expected> open(String key, Status file, Range range)
      throws Exception {
    long end = Math.min(file.size(), range.offset() + range.length());
    // The client's stream holds no connection between positional reads.
    Closeable source = session.client().open("/" + root + key);
    byte[] buffer = new byte[Math.clamp(end - range.offset(), 0, CHUNK_BYTES)];
    ChunkReader reader =
        (from, count) -> {
          try {
            session.client().readFully(source, from, buffer, count);
          } catch (IOException e) {
            confirm(key, file.identity(), file.size()); // An overwrite is the likeliest cause.
            throw e;
          }
          // A body without an identity can be too long to hold back, so each chunk is confirmed.
          if (from + count == end || !hasIdentities) {
            confirm(key, file.identity(), file.size());
          }
          return ByteBuffer.wrap(buffer, 0, count);
        };
    return download(file, range, source, reader);
  }

  @Override
  protected Status find(String key) throws Exception {
    Status file = isPath(root + key) ? session.client().status("/" + root + key) : null;
    if (file == null || !file.isFile()) {
      requireRoot(session.client());
      throw new OriginException(Kind.NOT_FOUND, url + key + " is not a file");
    }
    return file;
  }

  private Batch children(HdfsClient client, String directory, String after) throws Exception {
    String path = (root + directory).replaceFirst("/\\z", "");
    boolean isNamed = directory.isEmpty() || isPath(path);
    Batch batch = isNamed ? client.list("/" + path, after) : null;
    if (batch == null) {
      requireRoot(client);
    }
    return batch == null ? new Batch(List.of(), true) : batch;
  }

  private void requireRoot(HdfsClient client) throws Exception {
    if (client.status("/" + root.replaceFirst("/\\z", "")) == null) {
      throw new OriginException(Kind.NO_BUCKET, "directory " + url + " does not exist");
    }
  }
}
