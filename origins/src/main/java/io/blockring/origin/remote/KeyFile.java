package io.blockring.origin.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.credentials.SecretFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The credentials in the file of {@code credentials.file}. The file is read again after a second,
 * so that they can be rotated. Safe for many threads.
 */
public final class KeyFile<T> {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Turns the file's text into credentials. It runs only when the text has changed. */
  public interface Parser<T> {
    /**
     * @throws IOException whose message continues "key file X", and shows nothing of the text
     */
    T parse(String text) throws IOException;
  }

  private final Path file;
  private final Parser<T> parser;
  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private @Nullable T credentials;

  @GuardedBy("this")
  private String text = "";

  @GuardedBy("this")
  private long readAtNanos;

  public KeyFile(Path file, Parser<T> parser, LongSupplier nanoClock) {
    this.file = file;
    this.parser = parser;
    this.nanoClock = nanoClock;
  }

  /**
   * @throws CredentialsFailure when the file cannot be read or parsed
   */
  public synchronized T get() {
    long now = nanoClock.getAsLong();
    if (credentials != null && now - readAtNanos < INTERVAL.toNanos()) {
      return credentials;
    }
    try {
      String found = SecretFile.readPublic(file).strip();
      if (found.isEmpty()) {
        throw new IOException("is empty");
      }
      if (credentials == null || !found.equals(text)) {
        credentials = parser.parse(found);
        text = found;
      }
      readAtNanos = now;
      return credentials;
    } catch (IOException e) {
      String why = String.valueOf(e.getMessage()).replace(file + " ", "");
      throw new CredentialsFailure("key file " + file + " " + why, true, e);
    }
  }
}
