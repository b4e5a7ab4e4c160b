package io.blockring.client.api;

import io.blockring.client.CacheClient;
import io.blockring.client.CacheClientSettings;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.TlsProbe;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A connection to a cluster. It reads each block from the node that owns it, verifies the bytes,
 * and asks another node when one fails. One connection serves all threads of a process.
 *
 * <p>A path is {@code /volume/key}; any other form causes an {@link IllegalArgumentException}.
 * Calls block, and each request gives up after a minute. They throw {@link NoSuchFileException}
 * when the volume or the file does not exist, and {@link AccessDeniedException} when the bucket
 * refuses the cluster.
 */
public final class Blockring implements AutoCloseable {
  private static final long TIMEOUT_MILLIS = 60_000;
  private static final int PAGE_NAMES = 1_000;

  /** A connection takes 1,024 calls. A call that queued behind them would seem to get no answer. */
  private final Semaphore calls = new Semaphore(256, true);

  private final CacheClient client;

  private Blockring(String nodes, PeerCredentials credentials) throws IOException {
    ControlAddress[] addresses =
        Stream.of(nodes.split(",")).map(ControlAddress::parse).toArray(ControlAddress[]::new);
    try {
      this.client = CacheClient.connect(CacheClientSettings.of(credentials, addresses));
    } catch (ControlException e) {
      if (!(credentials instanceof PeerCredentials.Mtls)
          && Stream.of(addresses).anyMatch(node -> TlsProbe.speaksTls(node, TlsProbe.TIMEOUT))) {
        throw new IOException(nodes + " asks for a reader's certificate", e);
      }
      String refused = " does not accept this kind of credentials, or these are another cluster's";
      throw e.isAboutCredentials() ? new IOException(nodes + refused, e) : e;
    }
  }

  /**
   * Connects to a cluster that asks for no credentials.
   *
   * @param nodes some nodes as {@code HOST[:PORT]}, separated by commas. The port is the control
   *     port, by default 7072. One node that answers is enough
   * @throws IOException when no node answers or accepts the caller
   */
  public static Blockring connect(String nodes) throws IOException {
    return new Blockring(nodes, PeerCredentials.none());
  }

  /**
   * Connects to a cluster that asks for tokens.
   *
   * @param nodes as for {@link #connect(String)}
   * @param token from {@code cachectl token issue --role reader}, with permissions 0600 or 0640
   * @throws IOException when the file is unusable, or no node answers or accepts the token
   */
  public static Blockring connect(String nodes, Path token) throws IOException {
    return new Blockring(nodes, PeerCredentials.ofToken(token));
  }

  /**
   * Connects with mutual TLS. The files are read again when they change.
   *
   * @param nodes as for {@link #connect(String)}
   * @param certificate from {@code cachectl ca issue --role reader}
   * @param key the certificate's key, with permissions 0600 or 0640
   * @param ca the cluster's {@code ca.pem}
   * @throws IOException when a file is unusable, or no node answers or accepts the certificate
   */
  public static Blockring connect(String nodes, Path certificate, Path key, Path ca)
      throws IOException {
    return new Blockring(nodes, PeerCredentials.ofCertificate(certificate, key, ca));
  }

  /** Describes a file without fetching its bytes. A folder is no file: {@link #list} it. */
  public Entry stat(String path) throws IOException {
    return open(path, Intent.STAT).entry();
  }

  /** Opens the current version of a file. */
  public CachedFile open(String path) throws IOException {
    return open(path, Intent.READ);
  }

  private CachedFile open(String path, Intent intent) throws IOException {
    OpenObject object =
        inTurn(
            path,
            () -> client.open(client.volumeOf(path), CacheClient.keyOf(path), intent, scope()));
    Instant modified = Instant.ofEpochMilli(object.lastModifiedEpochMillis());
    return new CachedFile(client, object, new Entry(path, object.size(), modified, object.etag()));
  }

  /**
   * Returns the files and folders directly in a folder, in the order of their UTF-8 bytes. As in a
   * bucket, a folder that does not exist is empty.
   */
  public List<Entry> list(String folder) throws IOException {
    String path = folder.endsWith("/") ? folder : folder + "/";
    String prefix = CacheClient.keyOf(path);
    VolumeInfo volume = inTurn(folder, () -> client.volumeOf(path));
    List<Entry> entries = new ArrayList<>();
    String after = "";
    do {
      var query = new ListPage.Query(prefix, "/", after, PAGE_NAMES);
      ListPage page = inTurn(folder, () -> client.list(volume, query, scope()));
      for (ListPage.Entry one : page.entries()) {
        // Some tools mark a folder with an empty object of its own name.
        if (!one.name().equals(prefix)) {
          String name = "/" + volume.name() + "/" + one.name();
          Instant modified = Instant.ofEpochMilli(one.lastModifiedEpochMillis());
          entries.add(new Entry(name, one.size(), modified, one.etag()));
        }
      }
      after = page.nextStartAfter();
    } while (!after.isEmpty());
    return entries;
  }

  private <T> T inTurn(String path, ScopedValue.CallableOp<T, ReadException> call)
      throws IOException {
    try {
      if (!calls.tryAcquire(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)) {
        throw new FileSystemException(path, null, "256 other calls kept it waiting for a minute");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new FileSystemException(path, null, "interrupted");
    }
    try {
      return call.call();
    } catch (ReadException e) {
      throw failure(path, e);
    } finally {
      calls.release();
    }
  }

  /** Ends the connection. Later reads fail, and so do calls that have to ask a node. */
  @Override
  public void close() {
    client.close();
  }

  static ReadScope scope() {
    return ReadScope.forReader(TIMEOUT_MILLIS);
  }

  static IOException failure(String path, ReadException cause) {
    IOException failure =
        switch (cause.kind()) {
          case NOT_FOUND -> new NoSuchFileException(path, null, cause.getMessage());
          case DENIED -> new AccessDeniedException(path, null, cause.getMessage());
          case CHANGED, ARCHIVED, THROTTLED, BUSY, UNAVAILABLE ->
              new FileSystemException(path, null, cause.getMessage());
        };
    failure.initCause(cause);
    return failure;
  }
}
