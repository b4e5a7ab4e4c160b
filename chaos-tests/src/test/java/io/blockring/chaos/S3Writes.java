package io.blockring.chaos;

import io.blockring.chaos.BucketHistory.Answer;
import io.blockring.chaos.BucketHistory.Sight;
import io.blockring.chaos.WriteHistory.Outcome;
import io.blockring.chaos.WriteHistory.Write;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Sends writes of every kind to one node, without retries, and records what it was told. */
final class S3Writes {
  private static final Duration DEADLINE = Duration.ofSeconds(90);
  private static final int SMALL_BYTES = 2_000;

  /** The larger ones have several blocks, and a mount treats them differently. */
  static final List<Integer> SIZES =
      List.of(SMALL_BYTES, SMALL_BYTES, SMALL_BYTES, 20_000, 20_000, 300_000, 600_000);

  private static final byte[] NO_BODY = {};

  private interface Requests {
    void send() throws IOException, InterruptedException;
  }

  private final LocalNode node;
  private final HttpClient http;
  private final Round round;

  S3Writes(LocalNode node, HttpClient http, Round round) {
    this.node = node;
    this.http = http;
    this.round = round;
  }

  /** Changes one of these keys, or deletes two. Returns whether the node acknowledged it. */
  boolean any(List<String> keys, RandomGenerator choices) throws InterruptedException {
    String key = BucketScript.any(keys, choices);
    int size = BucketScript.any(SIZES, choices);
    return switch (choices.nextInt(10)) {
      case 0, 1 ->
          record("DELETE", List.of(Sight.absent(key)), () -> send("DELETE", path(key), NO_BODY));
      case 2 -> deleteObjects(Stream.of(key, BucketScript.any(keys, choices)).distinct().toList());
      case 3 -> copy(round.nextVersion(key, SMALL_BYTES));
      case 4, 5 -> multipart(round.nextVersion(key, size));
      default -> put(round.nextVersion(key, size));
    };
  }

  boolean put(String key) throws InterruptedException {
    return put(round.nextVersion(key, SMALL_BYTES));
  }

  private boolean put(SampleFile file) throws InterruptedException {
    return record(
        "PUT", List.of(Sight.of(file)), () -> send("PUT", path(file.path()), bytes(file)));
  }

  private boolean copy(SampleFile file) throws InterruptedException {
    String source = "/" + Workload.WRITABLE + "/sources/" + round.folder() + file.version();
    return record(
        "copy",
        List.of(Sight.of(file)),
        () -> {
          send("PUT", source, bytes(file));
          send("PUT", path(file.path()), NO_BODY, "x-amz-copy-source", source);
        });
  }

  private boolean multipart(SampleFile file) throws InterruptedException {
    return record(
        "multipart upload",
        List.of(Sight.of(file)),
        () -> {
          String created = send("POST", path(file.path()) + "?uploads", NO_BODY).body();
          String upload = path(file.path()) + "?uploadId=" + Observer.element(created, "UploadId");
          byte[] bytes = bytes(file);
          int[] borders = {0, bytes.length / 3, bytes.length};
          StringBuilder parts = new StringBuilder();
          for (int number = 1; number < borders.length; number++) {
            byte[] part = Arrays.copyOfRange(bytes, borders[number - 1], borders[number]);
            HttpHeaders stored = send("PUT", upload + "&partNumber=" + number, part).headers();
            parts.append(
                "<Part><PartNumber>%d</PartNumber><ETag>%s</ETag></Part>"
                    .formatted(number, stored.firstValue("etag").orElseThrow()));
          }
          send("POST", upload, document("CompleteMultipartUpload", parts));
        });
  }

  private boolean deleteObjects(List<String> keys) throws InterruptedException {
    String objects =
        keys.stream()
            .map(key -> "<Object><Key>" + round.folder() + key + "</Key></Object>")
            .collect(Collectors.joining());
    return record(
        "DeleteObjects",
        keys.stream().map(Sight::absent).toList(),
        () -> send("POST", "/" + Workload.WRITABLE + "?delete", document("Delete", objects)));
  }

  private boolean record(String what, List<Sight> wanted, Requests requests)
      throws InterruptedException {
    long began = System.nanoTime();
    Outcome outcome = Outcome.ACKNOWLEDGED;
    String detail = "";
    try {
      requests.send();
    } catch (IOException e) {
      detail = e.toString();
      outcome = detail.contains("Nothing was written") ? Outcome.REFUSED : Outcome.UNKNOWN;
    }
    Answer answer = new Answer(what, began, System.nanoTime(), wanted);
    round.writes.add(new Write(node.name(), answer, outcome, detail));
    return outcome == Outcome.ACKNOWLEDGED;
  }

  private HttpResponse<String> send(String method, String target, byte[] body, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(Observer.s3(node, target))
            .method(method, HttpRequest.BodyPublishers.ofByteArray(body))
            .timeout(DEADLINE);
    HttpResponse<String> response =
        http.send(
            (headers.length == 0 ? request : request.headers(headers)).build(),
            HttpResponse.BodyHandlers.ofString());
    // A copy or a completion can fail after its status was sent.
    if (response.statusCode() / 100 != 2 || response.body().contains("<Error>")) {
      String error = response.body().replaceAll("(?s).*<Message>|</Message>.*", "");
      throw new IOException(response.statusCode() + " " + error);
    }
    return response;
  }

  private String path(String key) {
    return "/" + Workload.WRITABLE + "/" + round.folder() + key;
  }

  private static byte[] document(String root, CharSequence content) {
    return "<%s>%s</%s>".formatted(root, content, root).getBytes(StandardCharsets.UTF_8);
  }

  static byte[] bytes(SampleFile file) throws IOException {
    try (InputStream content = file.open()) {
      return content.readAllBytes();
    }
  }
}
