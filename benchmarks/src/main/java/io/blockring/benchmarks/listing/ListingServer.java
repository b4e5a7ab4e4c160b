package io.blockring.benchmarks.listing;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.blockring.demo.GeneratedBucket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Answers ListObjectsV2 and nothing else, over real HTTP, after the time that a bucket would think.
 * Prints its port and runs until its input ends.
 */
public record ListingServer(ImageNames names, long thinkMillis) {
  private static final int MAX_KEYS = 1000;

  /** Arguments: how many objects, milliseconds for a page. */
  public static void main(String[] arguments) throws IOException {
    System.setProperty("sun.net.httpserver.nodelay", "true");
    ListingServer listing =
        new ListingServer(
            new ImageNames(Integer.parseInt(arguments[0])), Long.parseLong(arguments[1]));
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1024);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", listing::answer);
    server.start();
    System.out.println(server.getAddress().getPort());
    while (System.in.read() >= 0) {
      // The parent process holds the other end.
    }
    server.stop(0);
    System.exit(0);
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      TimeUnit.MILLISECONDS.sleep(thinkMillis);
      byte[] page =
          page(GeneratedBucket.query(exchange.getRequestURI().toString()))
              .getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "application/xml");
      exchange.sendResponseHeaders(200, page.length);
      exchange.getResponseBody().write(page);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // stopped: the connection ends without an answer
    }
  }

  private String page(Map<String, String> query) {
    String prefix = query.getOrDefault("prefix", "");
    String delimiter = query.getOrDefault("delimiter", "");
    String after = query.getOrDefault("start-after", "");
    int left = Math.min(MAX_KEYS, Integer.parseInt(query.getOrDefault("max-keys", "1000")));
    int next = names.upTo(after.compareTo(prefix) > 0 ? after : prefix);
    StringBuilder xml = new StringBuilder(MAX_KEYS * 256);
    xml.append("<ListBucketResult>");
    for (; left > 0 && has(next, prefix); left--) {
      String key = names.key(next);
      int end = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
      if (end < 0) {
        append(xml, next++);
      } else {
        String directory = key.substring(0, end + 1);
        xml.append("<CommonPrefixes><Prefix>")
            .append(directory)
            .append("</Prefix></CommonPrefixes>");
        next = names.upTo(directory + Character.MAX_VALUE);
      }
    }
    return xml.append("<IsTruncated>")
        .append(has(next, prefix))
        .append("</IsTruncated></ListBucketResult>")
        .toString();
  }

  private boolean has(int number, String prefix) {
    return number < names.count() && names.key(number).startsWith(prefix);
  }

  private void append(StringBuilder xml, int number) {
    xml.append("<Contents><Key>")
        .append(names.key(number))
        .append("</Key><LastModified>")
        .append(names.lastModified(number))
        .append("</LastModified><ETag>&quot;")
        .append(names.md5(number))
        .append("&quot;</ETag><Size>")
        .append(names.size(number))
        .append("</Size><StorageClass>STANDARD</StorageClass></Contents>");
  }
}
