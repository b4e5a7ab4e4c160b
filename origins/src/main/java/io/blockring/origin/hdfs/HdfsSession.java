package io.blockring.origin.hdfs;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.remote.FileSystemOrigin;
import io.blockring.origin.remote.OriginCalls;
import io.blockring.origin.remote.OriginCalls.Question;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/** One origin's login, and the meaning of Hadoop's failures. */
final class HdfsSession implements OriginCalls.Errors, AutoCloseable {
  private static final long MIN_LOGIN_NANOS = Duration.ofSeconds(10).toNanos();

  private final Supplier<Hadoop> hadoop;
  private final String url;
  private final OriginLimits limits;
  private boolean isClosed;
  private CompletableFuture<HdfsClient> login;
  private long loginNanos;
  private volatile String configuration = "not read yet";

  HdfsSession(OriginSettings settings, Supplier<Hadoop> hadoop) {
    this.hadoop = hadoop;
    this.url = settings.location().url();
    this.limits = settings.limits();
    this.login = logIn();
  }

  /** No caller's deadline interrupts a login: loading the client can take seconds. */
  private CompletableFuture<HdfsClient> logIn() {
    loginNanos = System.nanoTime();
    CompletableFuture<HdfsClient> client = new CompletableFuture<>();
    Runnable work =
        () -> {
          try {
            Hadoop found = hadoop.get();
            configuration = found.configurationFolder();
            Thread.currentThread().setContextClassLoader(found);
            URI nameNode = new URI(url.substring(0, url.indexOf('/', "hdfs://".length()) + 1));
            client.complete(new HdfsClient(found, nameNode, limits));
          } catch (Throwable thrown) {
            client.completeExceptionally(thrown);
          }
        };
    Thread.ofPlatform().daemon().name("hdfs-login").start(work);
    return client;
  }

  /** Returns the login. A failed or refused one is replaced, but not for every request. */
  private synchronized CompletableFuture<HdfsClient> login(boolean isRefused) {
    boolean isUseless = login.isCompletedExceptionally() || (isRefused && login.isDone());
    if (isUseless && System.nanoTime() - loginNanos > MIN_LOGIN_NANOS && !isClosed) {
      closeClient();
      login = logIn();
    }
    return login;
  }

  /** Returns the client, for a task that runs on one of the origin's threads. */
  HdfsClient client() throws InterruptedException, ExecutionException {
    HdfsClient ready = login(false).get();
    Thread.currentThread().setContextClassLoader(hadoop.get());
    return ready;
  }

  /** An expired ticket is cured by a new login, from the keytab or the ticket cache. */
  @Override
  public boolean isCured(OriginException refusal) {
    return refusal.isOfCredentials() && !login(true).isDone();
  }

  @Override
  public OriginException translate(Question question, Throwable thrown) {
    Throwable cause = thrown;
    while (cause instanceof ExecutionException && cause.getCause() != null) {
      cause = cause.getCause();
    }

    String why = cause.getMessage() == null ? cause.toString() : cause.getMessage();
    String message = question.what() + ": " + why.lines().findFirst().orElse("");
    // Hadoop wraps its exceptions in many ways. A remote one has its class only in its text.
    StringBuilder chain = new StringBuilder();
    for (Throwable one = cause; one != null; one = one.getCause()) {
      chain.append(one.toString().lines().findFirst().orElse("")).append(' ');
    }
    String all = chain.toString();
    if (has(all, "SaslException|KerberosAuthException|InvalidToken|cannot authenticate via")
        || has(all, "authentication is not enabled")) {
      return OriginException.ofCredentials(message, cause);
    }
    Kind kind = Kind.UNAVAILABLE;
    if (has(all, "FileNotFoundException")) {
      kind = question.meaning(Kind.NOT_FOUND);
    } else if (has(all, "AccessControlException|AuthorizationException")) {
      kind = Kind.DENIED;
    } else if (has(all, "RetriableException|SafeModeException|too busy")) {
      kind = Kind.THROTTLED;
    }
    return new OriginException(kind, message, cause);
  }

  private static boolean has(String text, String words) {
    return Arrays.stream(words.split("\\|")).anyMatch(text::contains);
  }

  @Override
  public synchronized String route() {
    Object client = login.state() == Future.State.SUCCESS ? login.resultNow() : "not logged in";
    return "%s, configuration %s".formatted(client, configuration);
  }

  private void closeClient() {
    login.thenAcceptAsync(
        FileSystemOrigin::closeQuietly, Thread.ofPlatform().daemon().name("hdfs-close")::start);
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    closeClient();
  }
}
