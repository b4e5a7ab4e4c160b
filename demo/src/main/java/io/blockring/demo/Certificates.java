package io.blockring.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** An authority of its own, made with the JDK's keytool, and what it signs as PEM files. */
public final class Certificates {
  private static final String PASSWORD = "changeit";

  private final Path directory;
  private final Path store;

  /** The authority's certificate. */
  public final Path ca;

  public Certificates(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    this.store = directory.resolve("store.p12");
    this.ca = directory.resolve("ca.pem");
    generate("ca", "-ext", "bc:c", "-ext", "ku=keyCertSign");
  }

  /**
   * Signs a certificate for localhost and 127.0.0.1; NAME.pem and NAME-key.pem are its files.
   *
   * @return the certificate's file
   */
  public Path issue(String name) throws IOException {
    generate(name, "-signer", "ca", "-ext", "san=dns:localhost,ip:127.0.0.1");
    // Servers show the whole chain.
    Path certificate = directory.resolve(name + ".pem");
    Files.writeString(certificate, Files.readString(ca), StandardOpenOption.APPEND);
    String bytes = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(privateKey(name));
    String pem = "-----BEGIN PRIVATE KEY-----\n" + bytes + "\n-----END PRIVATE KEY-----\n";
    Files.setPosixFilePermissions(
        Files.writeString(key(name), pem), PosixFilePermissions.fromString("rw-------"));
    return certificate;
  }

  public Path key(String name) {
    return directory.resolve(name + "-key.pem");
  }

  /** Makes a pair of keys, and writes the certificate. */
  private void generate(String alias, String... more) throws IOException {
    List<String> pair = new ArrayList<>(List.of("-genkeypair", "-keyalg", "EC", "-groupname"));
    pair.addAll(List.of("secp256r1", "-dname", "OU=member,CN=" + alias, "-validity", "2"));
    pair.addAll(List.of(more));
    keytool(alias, pair);
    Path certificate = directory.resolve(alias + ".pem");
    keytool(alias, List.of("-exportcert", "-rfc", "-file", certificate.toString()));
  }

  private void keytool(String alias, List<String> what) throws IOException {
    List<String> command = new ArrayList<>(List.of(Programs.ofJdk("keytool")));
    command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
    command.addAll(what);
    command.addAll(List.of("-alias", alias, "-storepass", PASSWORD, "-keystore", store.toString()));
    Programs.run(command.toArray(String[]::new));
  }

  private byte[] privateKey(String alias) throws IOException {
    try {
      char[] password = PASSWORD.toCharArray();
      return KeyStore.getInstance(store.toFile(), password).getKey(alias, password).getEncoded();
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
  }
}
