package io.blockring.node.config;

import static io.blockring.node.config.Settings.check;
import static io.blockring.node.config.Settings.checkBoth;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The file of API keys: who may use the S3 and admin ports. No message has a secret in it. */
public record KeysFileSettings(Map<String, Key> keys) {
  private static final int MIN_SECRET = 16;
  private static final int MIN_TOKEN = 20;

  /** One key, under the name that logs use for it. */
  public record Key(
      RoleName role, String accessKeyId, Secret secretAccessKey, Secret token, List<String> paths) {
    /** The roles, as the file names them. */
    public enum RoleName {
      MONITOR,
      READER,
      WRITER,
      MOUNT,
      OPERATOR
    }

    public Key {
      boolean isId = accessKeyId.length() <= 128 && accessKeyId.indexOf('/') < 0;
      check(isId, "accessKeyId", accessKeyId, "at most 128 characters without a slash");
      checkSecret("secretAccessKey", secretAccessKey, MIN_SECRET);
      checkSecret("token", token, MIN_TOKEN);
      for (String path : paths) {
        check(path.matches("/[^/]+(/.*)?"), "paths", "'" + path + "'", "/VOLUME or /VOLUME/FOLDER");
      }
      if (role == RoleName.OPERATOR && !paths.isEmpty()) {
        throw new IllegalArgumentException(
            "paths: they are for readers and writers, an operator changes the whole cluster");
      }
      if (role == RoleName.MONITOR && !accessKeyId.isEmpty()) {
        throw new IllegalArgumentException(
            "accessKeyId: a monitor gets no bytes, so it has no key for the S3 port; give it a token");
      }
      checkBoth(
          "accessKeyId", !accessKeyId.isEmpty(), "secretAccessKey", secretAccessKey.isGiven());
      if (accessKeyId.isEmpty() && !token.isGiven()) {
        throw new IllegalArgumentException("token: is not set, nor is accessKeyId");
      }
    }

    private static void checkSecret(String key, Secret secret, int least) {
      String text = secret.reveal();
      if (!text.isEmpty() && text.length() < least) {
        throw new IllegalArgumentException(
            key + ": has " + text.length() + " characters, at least " + least + " are needed");
      }
      if (text.chars().anyMatch(c -> c <= ' ' || c > '~')) {
        throw new IllegalArgumentException(
            key + ": has a character that is not printable ASCII, or a blank");
      }
    }
  }

  public KeysFileSettings {
    Map<String, String> names = new HashMap<>();
    new TreeMap<>(keys)
        .forEach((name, key) -> {
          boolean isName = name.matches("[A-Za-z0-9._-]{1,64}");
          check(isName, "keys." + name, "'" + name + "'", "1 to 64 of A-Z a-z 0-9 . _ -");
          checkOnce(name, "accessKeyId", key.accessKeyId(), names);
          checkOnce(name, "token", key.token().reveal(), names);
        });
  }

  private static void checkOnce(String name, String key, String value, Map<String, String> names) {
    String other = value.isEmpty() ? null : names.putIfAbsent(key + value, name);
    if (other != null) {
      throw new IllegalArgumentException(
          "keys." + name + "." + key + ": key " + other + " has the same");
    }
  }
}
