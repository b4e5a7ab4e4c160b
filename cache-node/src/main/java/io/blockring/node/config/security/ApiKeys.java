package io.blockring.node.config.security;

import io.blockring.client.credentials.SecretFile;
import io.blockring.client.credentials.WatchedFiles;
import io.blockring.client.names.Digest;
import io.blockring.node.config.KeysFileSettings;
import io.blockring.node.config.Settings;
import io.blockring.node.config.SettingsException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The keys of a node at one moment. Immutable; without any, nobody is asked who they are. */
public final class ApiKeys {
  private static final ApiKeys NONE = new ApiKeys(List.of());

  private final Map<String, ApiKey> byAccessKeyId = new HashMap<>();
  private final Map<ByteBuffer, ApiKey> byTokenDigest = new HashMap<>();
  private final boolean isEmpty;

  public ApiKeys(List<ApiKey> keys) {
    isEmpty = keys.isEmpty();
    for (ApiKey key : keys) {
      if (!key.accessKeyId().isEmpty() && key.mayGetBytes()) {
        byAccessKeyId.put(key.accessKeyId(), key);
      }
      if (key.token().isGiven()) {
        byTokenDigest.put(digest(key.token().reveal()), key);
      }
    }
  }

  public static ApiKeys none() {
    return NONE;
  }

  /**
   * The keys, always as the file has them now.
   *
   * @throws IOException when the file cannot be used; names every problem, and no secret
   */
  public static Supplier<ApiKeys> open(Path file) throws IOException {
    return WatchedFiles.open(List.of(file), () -> read(file));
  }

  static ApiKeys read(Path file) throws IOException {
    String text = SecretFile.read(file);
    KeysFileSettings read;
    try {
      read = Settings.readKeys(file.toString(), text);
    } catch (SettingsException e) {
      throw new IOException(String.join("; ", e.problems()), e);
    }
    if (read.keys().isEmpty()) {
      throw new IOException(file + ": keys: there is none, so nobody could log in");
    }
    return new ApiKeys(read.keys().entrySet().stream().map(ApiKeys::key).toList());
  }

  private static ApiKey key(Map.Entry<String, KeysFileSettings.Key> entry) {
    KeysFileSettings.Key key = entry.getValue();
    String name = entry.getKey();
    return new ApiKey(
        name, key.role(), key.accessKeyId(), key.secretAccessKey(), key.token(), key.paths());
  }

  public boolean isEmpty() {
    return isEmpty;
  }

  public @Nullable ApiKey ofAccessKeyId(String id) {
    return byAccessKeyId.get(id);
  }

  /** Takes as long for a token that is nearly right as for any other: it compares digests. */
  public @Nullable ApiKey ofToken(String token) {
    return byTokenDigest.get(digest(token));
  }

  private static ByteBuffer digest(String text) {
    return ByteBuffer.wrap(Digest.newSha256().digest(text.getBytes(StandardCharsets.UTF_8)));
  }
}
