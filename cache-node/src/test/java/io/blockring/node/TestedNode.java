package io.blockring.node;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.config.Settings;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** A whole node, gpu-01 by default, in the test's process, on free ports, without Hazelcast. */
public final class TestedNode implements AutoCloseable {
  private final RunningNode parts;
  public final MemberAddress address;

  public TestedNode(Path folder, String... moreFlags) throws Exception {
    List<String> flags = new ArrayList<>(List.of("--node.id=gpu-01"));
    for (String port : List.of("s3", "blocks", "control", "admin")) {
      flags.add("--ports." + port + "=0");
    }
    flags.addAll(
        List.of(
            "--node.stateDir=" + folder.resolve("state"),
            "--cluster.port=0",
            "--timeouts.shutdownDelay=0s",
            "--cluster.slotBits=10",
            "--memory.size=128MiB"));
    flags.addAll(List.of(moreFlags));
    parts = new RunningNode(Settings.read(flags, Map.of(), _ -> {}));
    int[] ports =
        Pattern.compile("(\\d+)(,|$)")
            .matcher(parts.greeting())
            .results()
            .mapToInt(found -> Integer.parseInt(found.group(1)))
            .toArray();
    address = new MemberAddress("127.0.0.1", ports[1], ports[2], ports[0], ports[3], 0);
  }

  public ControlAddress control() {
    return address.control();
  }

  /** The answer of an endpoint below {@code /api/v1/}; an error status throws. */
  public String admin(String endpoint) throws IOException {
    return new String(get(address.adminPort(), "/api/v1/" + endpoint), StandardCharsets.UTF_8);
  }

  /** The body of an answer; an error status throws. */
  public byte[] get(int port, String path) throws IOException {
    return get(port, path, "");
  }

  public byte[] get(int port, String path, String token) throws IOException {
    var connection =
        (HttpURLConnection)
            URI.create("http://127.0.0.1:" + port + path).toURL().openConnection(Proxy.NO_PROXY);
    connection.setReadTimeout(60_000);
    if (!token.isEmpty()) {
      connection.setRequestProperty("Authorization", "Bearer " + token);
    }
    try (InputStream body = connection.getInputStream()) {
      return body.readAllBytes();
    }
  }

  @Override
  public void close() {
    parts.close();
  }
}
