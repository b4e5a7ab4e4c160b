package io.blockring.node;

import io.blockring.client.credentials.TlsIdentity;
import io.blockring.client.peer.HttpHead;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;

/**
 * The bucket in which {@code bin/train} practises saves. It has one folder, and keeps the names and
 * sizes of its objects but no bytes. No node uses this class.
 */
final class TrainingBucket {
  private static final String OK = "200 OK\r\netag: \"1\"";

  /** The headers of each object, by its path. */
  private final Map<String, String> objects = new TreeMap<>();

  // There is one upload at a time.
  private long uploadBytes;
  private String writeId = "";

  /** Arguments: the address, the port, a certificate and its key. */
  public static void main(String[] arguments) throws IOException, GeneralSecurityException {
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(
        new KeyManager[] {TlsIdentity.open(Path.of(arguments[2]), Path.of(arguments[3]))},
        null,
        null);
    TrainingBucket bucket = new TrainingBucket();
    try (ServerSocket port = tls.getServerSocketFactory().createServerSocket()) {
      port.bind(new InetSocketAddress(arguments[0], Integer.parseInt(arguments[1])));
      while (true) {
        Socket socket = port.accept();
        Thread.startVirtualThread(() -> bucket.serve(socket));
      }
    }
  }

  private void serve(Socket socket) {
    try (socket;
        var in = new DataInputStream(new BufferedInputStream(socket.getInputStream()))) {
      byte[] bytes = new byte[16 << 10];
      while (true) {
        int end = 0;
        do {
          bytes[end++] = in.readByte();
        } while (HttpHead.end(bytes, end - 1, end) < 0);
        HttpHead head = HttpHead.parse(Arrays.copyOf(bytes, end), end);
        if (head.value("expect") != null) {
          send(socket, "100 Continue\r\n\r\n");
        }
        for (long left = head.number("content-length"); left > 0; left -= bytes.length) {
          in.readFully(bytes, 0, (int) Math.min(left, bytes.length));
        }
        send(socket, answer(head));
      }
    } catch (IOException | HttpHead.MalformedHeadException e) {
      // The node has left.
    }
  }

  private static void send(Socket socket, String answer) throws IOException {
    socket.getOutputStream().write(("HTTP/1.1 " + answer).getBytes(StandardCharsets.US_ASCII));
  }

  private synchronized String answer(HttpHead head) throws HttpHead.MalformedHeadException {
    String[] target = (head.requestLine().target() + "?").split("\\?", 2);
    String object = objects.get(target[0]);
    boolean isOfUpload = target[1].contains("uploadId");
    writeId = Objects.requireNonNullElse(head.value("x-amz-meta-blockring-write"), writeId);
    // A node's probes send these two values, which a bucket must refuse.
    if ("AAAAAA==".equals(head.value("x-amz-checksum-crc32c"))) {
      return reply("400 Bad Request", "<Error><Code>BadDigest</Code></Error>");
    } else if (String.valueOf(head.value("if-match")).contains("000")
        || (object != null && head.value("if-none-match") != null)) {
      return reply("412 Precondition Failed", "");
    }
    return switch (head.requestLine().method()) {
      case "HEAD" ->
          object != null ? object : reply(target[0].matches("/\\w+/?") ? OK : "404 Not Found", "");
      case "GET" -> reply(OK, listing(target[0].replaceFirst("/?$", "/"), target[1]));
      case "PUT" -> {
        uploadBytes += head.number("content-length");
        yield isOfUpload ? reply(OK, "") : store(target[0], head.number("content-length"));
      }
      case "POST" -> {
        uploadBytes = isOfUpload ? uploadBytes : 0;
        yield isOfUpload
            ? store(target[0], uploadBytes)
            : reply(OK, "<Upload><UploadId>1</UploadId></Upload>");
      }
      default -> {
        objects.remove(isOfUpload ? "" : target[0]);
        yield reply(OK, "");
      }
    };
  }

  /** Lists all names in one answer. */
  private String listing(String bucket, String query) {
    String prefix = bucket + parameter(query, "prefix");
    String after = bucket + parameter(query, "start-after");
    StringBuilder list = new StringBuilder("<ListBucketResult><IsTruncated>false</IsTruncated>");
    objects.forEach((path, headers) -> {
      if (path.startsWith(prefix) && path.compareTo(after) > 0) {
        list.append(
            "<Contents><Key>%s</Key><Size>%s</Size><ETag>\"1\"</ETag><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
                .formatted(
                    path.substring(bucket.length()),
                    headers.substring(headers.lastIndexOf(' ')).strip()));
      }
    });
    return list + "</ListBucketResult>";
  }

  private static String parameter(String query, String name) {
    Matcher value = Pattern.compile(name + "=([^&?]*)").matcher(query);
    return value.find() ? URLDecoder.decode(value.group(1), StandardCharsets.UTF_8) : "";
  }

  private String store(String path, long size) {
    objects.put(
        path,
        "%s\r\nx-amz-meta-blockring-write: %s\r\ncontent-length: %s\r\n\r\n"
            .formatted(OK, writeId, size));
    return reply(OK, "");
  }

  private static String reply(String status, String document) {
    return "%s\r\nx-amz-request-id: 1\r\ncontent-length: %s\r\n\r\n%s"
        .formatted(status, document.length(), document);
  }
}
