package io.blockring.origin.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.blockring.client.read.OriginException;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The store's certificate is for 127.0.0.1, and nobody knows its authority. */
class PrivateAuthorityTest {
  private static final char[] PASSWORD = "password".toCharArray();

  @Test
  void the_store_is_trusted_with_the_setting_and_only_under_its_own_name(@TempDir Path home)
      throws Exception {
    Path keys = home.resolve("store.p12");
    String keytool = System.getProperty("java.home") + "/bin/keytool";
    String options =
        "-genkeypair -keyalg EC -alias store -dname CN=company -ext san=ip:127.0.0.1 -storepass password -keystore ";
    assertThat(new ProcessBuilder((keytool + " " + options + keys).split(" ")).start().waitFor())
        .isZero();
    KeyStore store = KeyStore.getInstance(keys.toFile(), PASSWORD);
    String encoded =
        Base64.getMimeEncoder().encodeToString(store.getCertificate("store").getEncoded());
    Path pem =
        Files.writeString(
            home.resolve("ca.pem"),
            "-----BEGIN CERTIFICATE-----\n" + encoded + "\n-----END CERTIFICATE-----\n");
    HttpsServer server = serve(store);
    String endpoint = "https://127.0.0.1:" + server.getAddress().getPort();
    try {
      assertThatThrownBy(() -> size(at(endpoint, "")))
          .hasMessageContainingAll(
              "CN=company", "caFile", "endpoint " + endpoint, "no proxy", "anonymous");
      assertThat(size(at(endpoint, pem))).isEqualTo(3);
      OriginSettings misnamed = at(endpoint.replace("127.0.0.1", "localhost"), pem);
      assertThatThrownBy(() -> size(misnamed))
          .isInstanceOf(OriginException.class)
          .hasMessageContaining("localhost");
      assertThatThrownBy(() -> size(at(endpoint, keys)))
          .hasMessageStartingWith("caFile: " + keys + " has no certificate in PEM form");
      Files.write(keys, new byte[(1 << 20) + 1]);
      assertThatThrownBy(() -> size(at(endpoint, keys)))
          .hasMessage("caFile: " + keys + " is longer than 1048576 bytes");
      assertThatThrownBy(() -> size(at(endpoint, "/")))
          .hasMessage("caFile: / is a folder, not a file");
    } finally {
      server.stop(0);
    }
  }

  private static long size(OriginSettings settings) throws OriginException {
    try (Origin origin = Origins.open(settings, new OriginCounters())) {
      return origin.head("key", System.nanoTime() + Duration.ofMinutes(2).toNanos()).size();
    }
  }

  private static HttpsServer serve(KeyStore store) throws Exception {
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, PASSWORD);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    HttpsServer server = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.createContext(
        "/",
        exchange -> {
          Map.of("Content-Length", "3", "ETag", "\"a\"", "x-amz-request-id", "1")
              .forEach(exchange.getResponseHeaders()::set);
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    return server;
  }

  private static OriginSettings at(String endpoint, Object caFile) {
    Duration patience = Duration.ofMinutes(1);
    return OriginSettings.at(
            "s3://bucket", endpoint, Map.of("pathStyle", "true", "caFile", caFile.toString()))
        .withCredentials(OriginOptions.NONE.with("anonymous", true))
        .withLimits(
            OriginLimits.DEFAULT.withMaxAttempts(1).withTimeouts(patience, patience, patience));
  }
}
