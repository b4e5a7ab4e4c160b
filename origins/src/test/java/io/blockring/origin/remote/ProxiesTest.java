package io.blockring.origin.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProxiesTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          https://s3.example.com | '' | true
          https://s3.example.com | example.com | false
          https://s3.example.com | a.org, .example.com | false
          https://s3.example.com | *.EXAMPLE.com | false
          https://example.com | .example.com | false
          https://notexample.com | example.com | true
          https://s3.example.com | * | false
          https://minio:9000 | minio:9000 | false
          https://minio:9001 | minio:9000 | true
          https://10.1.2.3 | 10.0.0.0/8 | false
          https://11.1.2.3 | 10.0.0.0/8 | true
          https://110.1.2.3 | 10.1.2.3,2.3 | true
          https://[fd12::1]:9000 | fd00::/8 | false
          https://[fd12::1]:9000 | [fd12::1]:9000 | false
          https://localhost:9000 | '' | false
          https://127.0.0.1 | '' | false
          https://169.254.169.254 | '' | false
          http://s3.example.com | '' | false
          """)
  void exceptions_are_read_as_other_tools_read_them(
      URI target, String exceptions, boolean isProxied) {
    Proxies proxies = new Proxies(Map.of("HTTPS_PROXY", "proxy:3128", "no_proxy", exceptions));

    assertThat(proxies.of(target)).isEqualTo(isProxied ? URI.create("http://proxy:3128") : null);
  }

  @Test
  void no_message_shows_the_password_of_a_proxy() {
    URI store = URI.create("https://store/bucket");

    assertThat(
            new HostNetwork(Map.of("https_proxy", "http://me:secret@proxy:3128"), List.of())
                .route(store, "a file"))
        .isEqualTo("endpoint https://store, proxy http://proxy:3128, credentials from a file");
    assertThatThrownBy(
            () -> new Proxies(Map.of("https_proxy", "socks5://me:secret@proxy")).of(store))
        .hasMessage("the variable https_proxy is not http(s)://[user:password@]host[:port]");
  }
}
