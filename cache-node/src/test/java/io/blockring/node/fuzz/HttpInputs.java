package io.blockring.node.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.WireText;
import io.blockring.node.admin.http.OpenApi;
import io.blockring.wire.v1.Version;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Mutations of good requests to one HTTP port. A 500 or a hang is a finding. */
record HttpInputs(int port, List<Request> corpus, List<String> parameters, List<String> headers)
    implements Function<Mutator, Input> {

  record Request(String method, String target, List<String> headers, String body) {}

  static HttpInputs s3(int port) {
    String object = "/models/" + FuzzTest.KEY;
    return new HttpInputs(
        port,
        gets(List.of(), object, object, "/", "/models", "/models?list-type=2", "/models/sd/none"),
        words(
            "prefix=sd/ delimiter=/ max-keys=2 marker=sd start-after=sd continuation-token=c2Q encoding-type=url partNumber=1 versionId=null location versions response-content-type=a/b X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Expires=60"),
        List.of(
            "range: bytes=100-4999",
            "range: bytes=-5",
            "range: bytes=0-1,5-",
            "if-match: \"a\"",
            "if-none-match: *",
            "if-range: \"a\"",
            "if-modified-since: Sun, 06 Nov 1994 08:49:37 GMT",
            "x-amz-date: 20260101T000000Z",
            "cache-control: no-cache",
            "x-blockring-trace: t1",
            "authorization: AWS4-HMAC-SHA256 Credential=a/20260101/r/s3/aws4_request, SignedHeaders=host, Signature=00"));
  }

  static HttpInputs s3Writes(int port) {
    String object = "/saves/sd/a";
    List<String> chunked =
        List.of(
            "x-amz-content-sha256: STREAMING-UNSIGNED-PAYLOAD-TRAILER",
            "x-amz-decoded-content-length: 5",
            "x-amz-trailer: x-amz-checksum-crc32c");
    String parts =
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>e1</ETag></Part></CompleteMultipartUpload>";
    return new HttpInputs(
        port,
        List.of(
            new Request("PUT", object, List.of(), Stores.CONTENT),
            new Request(
                "PUT",
                object,
                chunked,
                "5\r\nhello\r\n0\r\nx-amz-checksum-crc32c:mnG7TA==\r\n\r\n"),
            new Request("PUT", object, List.of("x-amz-copy-source: /saves/sd/b"), ""),
            new Request("POST", object + "?uploads", List.of(), ""),
            new Request("PUT", object + "?uploadId=u1&partNumber=1", List.of(), Stores.CONTENT),
            new Request("POST", object + "?uploadId=u1", List.of(), parts),
            new Request(
                "POST",
                "/saves?delete",
                List.of(),
                "<Delete><Object><Key>sd/a</Key></Object></Delete>"),
            new Request("DELETE", object, List.of(), "")),
        words("uploadId=u1 partNumber=2 versionId=null x-id=PutObject"),
        List.of(
            "if-match: \"e1\"",
            "if-none-match: *",
            "content-md5: XUFAKrxLKna5cZ2REBfFkg==",
            "x-amz-copy-source-range: bytes=0-4",
            "x-amz-meta-blockring-owner: 1:1:700",
            "content-disposition: attachment; filename=a"));
  }

  static HttpInputs hub(int port) {
    String api = "/api/models/acme/model";
    List<Request> corpus =
        new ArrayList<>(
            gets(
                List.of(),
                "/acme/model/resolve/main/sd/a",
                "/datasets/acme/model/resolve/" + Stores.COMMIT + "/sd/a",
                api,
                api + "/refs",
                api + "/commits/main",
                api + "/tree/main/sd",
                api + "/xet-read-token/main"));
    corpus.add(new Request("POST", api + "/paths-info/main", List.of(), "paths=sd%2Fa"));
    return new HttpInputs(
        port,
        corpus,
        words("recursive=true expand=true cursor=c2Q limit=2 p=1 blobs=true include_prs=1"),
        List.of("range: bytes=0-3", "authorization: Bearer hf_a", "if-none-match: \"a\""));
  }

  static HttpInputs blocks(int port, Version version) {
    String named = BlockWire.PATH + version.getVolumeId() + "/0/" + version.getKey();
    String held = BlockWire.HELD_PATH + ControlWire.version(version).digest() + "/0";
    List<String> naming =
        List.of(
            BlockWire.IDENTITY + ": " + WireText.escapeValue(version.getIdentity()),
            BlockWire.SIZE + ": " + version.getSize());
    return new HttpInputs(
        port,
        gets(naming, named, named, named.replace("/0/", "/1/"), held),
        List.of(),
        List.of(
            "range: bytes=0-4095",
            "range: bytes=4096-",
            BlockWire.KIND + ": peek",
            BlockWire.KIND + ": fill",
            BlockWire.FORM + ": verified",
            BlockWire.DEADLINE + ": 1000",
            BlockWire.RING + ": abc",
            BlockWire.MEMBER + ": gpu-02",
            BlockWire.SUSPECT + ": 1",
            BlockWire.FURTHER + ": 1",
            BlockWire.TRACE + ": t1",
            BlockWire.TRAFFIC_CLASS + ": read"));
  }

  /** Every endpoint and example of the OpenAPI file, with a folder in place of each bucket. */
  static HttpInputs admin(int port, URI folder) {
    List<Request> corpus = new ArrayList<>();
    for (OpenApi.Operation operation : OpenApi.operations()) {
      String path =
          operation
              .template()
              .replace("{node}", "gpu-02")
              .replaceAll("\\{\\w+}", "sd")
              .replaceFirst("/(list|find|usage)$", "$0?path=/models/sd/")
              .replaceFirst("/(stat|object)$", "$0?path=/models/" + FuzzTest.KEY);
      String body = operation.exampleBody().replaceAll("(s3|https?)://[^\"]*", folder.toString());
      corpus.add(
          new Request(operation.method(), path, List.of("content-type: application/json"), body));
    }
    return new HttpInputs(
        port,
        corpus,
        words(
            "limit=2 start-after=/models/a from=index name=*.bin larger=1 newer=1 depth=1 seconds=60 action=delete dry-run=true owner=platform"),
        List.of("range: bytes=0-99", "accept: */*", "accept-encoding: gzip", "if-match: \"a\""));
  }

  private static List<String> words(String text) {
    return List.of(text.split(" "));
  }

  private static List<Request> gets(List<String> headers, String... targets) {
    return List.of(targets).stream()
        .map(target -> new Request("GET", target, headers, ""))
        .toList();
  }

  @Override
  public Input apply(Mutator odd) {
    Request good = odd.pick(corpus);
    StringBuilder text =
        new StringBuilder(
            odd.oneIn(12) ? odd.pick(words("HEAD PUT POST DELETE OPTIONS X")) : good.method);
    text.append(' ').append(odd.sometimes(3, good.target));
    while (!parameters.isEmpty() && odd.oneIn(good.body.isEmpty() ? 2 : 10)) {
      text.append(text.indexOf("?") < 0 ? '?' : '&').append(odd.sometimes(2, odd.pick(parameters)));
    }
    text.append(" HTTP/1.1\r\nhost: ").append(odd.sometimes(30, "127.0.0.1:80")).append("\r\n");
    List<String> fields = new ArrayList<>(good.headers);
    while (odd.oneIn(2)) {
      fields.add(odd.pick(headers));
    }
    for (String field : fields) {
      int value = field.indexOf(' ') + 1;
      text.append(field, 0, value).append(odd.sometimes(4, field.substring(value))).append("\r\n");
    }
    String body = good.body.isEmpty() || odd.oneIn(5) ? good.body : odd.text(good.body);
    text.append(body.isEmpty() ? "" : "content-length: " + body.length() + "\r\n");
    byte[] framed = text.append("\r\n").append(body).toString().getBytes(ISO_8859_1);
    boolean isTorn = odd.oneIn(10);
    byte[] sent = isTorn ? odd.bytes(framed) : framed;
    return new Input(new String(sent, ISO_8859_1), () -> send(sent, isTorn));
  }

  private String send(byte[] request, boolean isTorn) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      socket.setSoLinger(true, 0); // Otherwise closed connections use up the host's ports.
      socket.setSoTimeout(Input.DEADLINE_MILLIS);
      socket.getOutputStream().write(request);
      if (isTorn) {
        socket.shutdownOutput(); // The node may rightly wait for more.
      }
      String line =
          new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1)).readLine();
      String status = line == null ? "closed" : words(line).get(1);
      if (status.equals("500")) {
        throw new IOException(line);
      }
      return status;
    } catch (SocketException e) {
      return "closed";
    }
  }
}
