package io.blockring.chaos;

import io.blockring.cachectl.admin.Json;
import io.blockring.chaos.BucketHistory.Answer;
import io.blockring.chaos.BucketHistory.Sight;
import io.blockring.client.CacheClient;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.LocalNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Asks one node, client or mount about the keys of a {@link BucketScript}, one request after the
 * other and without retries. It keeps all that the answers say, absence included.
 */
abstract class Observer {
  private static final Duration DEADLINE = Duration.ofSeconds(60);

  /** The object changed while it was read. This is the only error that is allowed. */
  private static final class ChangedException extends Exception {
    private static final long serialVersionUID = 1L;
  }

  private interface Request {
    List<Sight> send() throws Exception;
  }

  /** The names of a folder after {@code startAfter}, which is empty for all. */
  private record Listing(String folder, boolean isRecursive, String startAfter, int maxKeys) {}

  final BucketScript script;
  private final String name;
  private final List<Answer> answers = new ArrayList<>();
  private final List<String> errors = new ArrayList<>();

  private Observer(String name, BucketScript script) {
    this.name = name;
    this.script = script;
  }

  /** Asks a node's S3 port and its admin port. */
  static Observer at(LocalNode node, HttpClient http, BucketScript script) {
    return new AtNode(node, http, script);
  }

  static Observer at(CacheClient client, BucketScript script) {
    return new AtClient(client, script);
  }

  static Observer at(MountedDirectory mount, BucketScript script) {
    return new AtMount(mount, script);
  }

  /** Sends one request whose answer says something about this key or a folder above it. */
  abstract void ask(String key, RandomGenerator choices);

  boolean isBehindKernel() {
    return false;
  }

  String name() {
    return name;
  }

  /** Returns an answer for each request. That of a failed request says nothing. */
  List<Answer> answers() {
    return answers;
  }

  List<String> errors() {
    return errors;
  }

  final void note(String what, Request request) {
    long began = System.nanoTime();
    List<Sight> sights = List.of();
    try {
      sights = request.send();
    } catch (ChangedException _) {
      // The promises allow it. The test bounds the share of answers that say nothing.
    } catch (Exception e) {
      errors.add(what + " failed: " + e);
    }
    answers.add(new Answer(what, began, System.nanoTime(), sights));
  }

  /** Chooses the root, or a folder above the key. The key's own folder is the most likely. */
  private static String folderAbove(String key, RandomGenerator choices) {
    List<String> folders = new ArrayList<>(List.of(""));
    folders.addAll(BucketHistory.foldersOf(key));
    return choices.nextBoolean() ? folders.getLast() : BucketScript.any(folders, choices);
  }

  /** Chooses a listing that begins shortly before the key. */
  final Listing listingAround(String key, RandomGenerator choices) {
    String folder = folderAbove(key, choices);
    boolean isRecursive = choices.nextBoolean();
    int maxKeys = 1 + choices.nextInt(choices.nextBoolean() ? 10 : 200);
    List<String> before =
        script.names(folder, isRecursive).stream()
            .filter(each -> each.compareTo(key) < 0 && !each.endsWith("/"))
            .toList();
    int start = before.size() - 1 - choices.nextInt(maxKeys);
    return new Listing(folder, isRecursive, start < 0 ? "" : before.get(start), maxKeys);
  }

  /** Adds the absence of each name that the listing passed over. */
  final List<Sight> withAbsent(Listing listing, List<Sight> shown, boolean isLast) {
    Set<String> names = shown.stream().map(Sight::name).collect(Collectors.toSet());
    String end = names.stream().max(String::compareTo).orElse("");
    Stream<Sight> absent =
        script.names(listing.folder(), listing.isRecursive()).stream()
            .filter(each -> each.compareTo(listing.startAfter()) > 0)
            .filter(each -> (isLast || each.compareTo(end) < 0) && !names.contains(each))
            .map(Sight::absent);
    return Stream.concat(shown.stream(), absent).toList();
  }

  /** Checks that the bytes are those of the version that was announced. */
  final List<Sight> read(Sight announced, byte[] bytes) {
    Sight got = Sight.of(script.versionWith(announced.name(), bytes));
    if (!announced.fits(got)) {
      throw new IllegalStateException("it was announced " + announced + ", but came " + got);
    }
    return List.of(got);
  }

  private static final class AtNode extends Observer {
    private static final Pattern ENTRY =
        Pattern.compile("<Contents>.*?</Contents>|<CommonPrefixes>.*?</CommonPrefixes>");
    private static final Pattern CHANGED = Pattern.compile("is gone|changed|overwritten");

    private final LocalNode node;
    private final HttpClient http;

    AtNode(LocalNode node, HttpClient http, BucketScript script) {
      super(node.name(), script);
      this.node = node;
      this.http = http;
    }

    @Override
    void ask(String key, RandomGenerator choices) {
      switch (choices.nextInt(6)) {
        case 0, 1 -> note("GET", () -> object("GET", key));
        case 2 -> note("HEAD", () -> object("HEAD", key));
        case 3 -> note("admin stat", () -> stat(key));
        default -> {
          Listing listing = listingAround(key, choices);
          note(listing.toString(), () -> list(listing));
        }
      }
    }

    private List<Sight> object(String method, String key) throws Exception {
      HttpResponse<byte[]> response =
          send(method, node.s3Endpoint().resolve("/" + Stage.VOLUME + "/" + key));
      if (response.statusCode() == 404) {
        return List.of(Sight.absent(key));
      }
      long size = response.headers().firstValueAsLong("content-length").orElseThrow();
      Sight sight = new Sight(key, true, size, response.headers().firstValue("etag").orElse(""));
      return method.equals("GET") ? read(sight, response.body()) : List.of(sight);
    }

    private List<Sight> stat(String key) throws Exception {
      String target = "/api/v1/stat?path=/" + Stage.VOLUME + "/" + key;
      HttpResponse<byte[]> response = send("GET", node.adminEndpoint().resolve(target));
      if (response.statusCode() == 404) {
        return List.of(Sight.absent(key));
      }
      Json stat = Json.parse(text(response));
      return List.of(new Sight(key, true, stat.number("sizeBytes"), stat.text("etag")));
    }

    private List<Sight> list(Listing listing) throws Exception {
      String target =
          "/%s?list-type=2&prefix=%s&max-keys=%d%s%s"
              .formatted(
                  Stage.VOLUME,
                  listing.folder(),
                  listing.maxKeys(),
                  listing.isRecursive() ? "" : "&delimiter=/",
                  listing.startAfter().isEmpty() ? "" : "&start-after=" + listing.startAfter());
      String page = text(send("GET", node.s3Endpoint().resolve(target)));
      List<Sight> shown = ENTRY.matcher(page).results().map(found -> entry(found.group())).toList();
      return withAbsent(listing, shown, element(page, "IsTruncated").equals("false"));
    }

    private static Sight entry(String xml) {
      if (xml.startsWith("<CommonPrefixes>")) {
        return Sight.present(element(xml, "Prefix"));
      }
      String etag = element(xml, "ETag").replace("&quot;", "\"");
      return new Sight(element(xml, "Key"), true, Long.valueOf(element(xml, "Size")), etag);
    }

    private static String element(String xml, String name) {
      int start = xml.indexOf("<" + name + ">");
      if (start < 0) {
        throw new IllegalStateException("there is no " + name + " in " + xml);
      }
      return xml.substring(start + name.length() + 2, xml.indexOf("</" + name + ">", start));
    }

    /** Returns an answer with status 200 or 404. */
    private HttpResponse<byte[]> send(String method, URI target) throws Exception {
      HttpRequest request =
          HttpRequest.newBuilder(target)
              .method(method, HttpRequest.BodyPublishers.noBody())
              .timeout(DEADLINE)
              .build();
      HttpResponse<byte[]> response = http.send(request, HttpResponse.BodyHandlers.ofByteArray());
      int status = response.statusCode();
      if ((status == 409 || status == 503) && CHANGED.matcher(text(response)).find()) {
        throw new ChangedException();
      }
      if (status != 200 && status != 404) {
        throw new IOException(target + " answers " + status + " " + text(response));
      }
      return response;
    }

    private static String text(HttpResponse<byte[]> response) {
      return new String(response.body(), StandardCharsets.UTF_8);
    }
  }

  private static final class AtClient extends Observer {
    private final CacheClient client;

    AtClient(CacheClient client, BucketScript script) {
      super("the Java client", script);
      this.client = client;
    }

    @Override
    void ask(String key, RandomGenerator choices) {
      switch (choices.nextInt(3)) {
        case 0 -> note("open", () -> open(key, false));
        case 1 -> note("read", () -> open(key, true));
        default -> {
          Listing listing = listingAround(key, choices);
          note(listing.toString(), () -> list(listing));
        }
      }
    }

    private List<Sight> open(String key, boolean isRead) throws ReadException, ChangedException {
      ReadScope scope = ReadScope.forReader(DEADLINE.toMillis());
      try {
        OpenObject object = client.open("/" + Stage.VOLUME + "/" + key, scope);
        Sight sight = new Sight(key, true, object.size(), object.etag());
        if (!isRead) {
          return List.of(sight);
        }
        ByteBuffer bytes = ByteBuffer.allocate((int) object.size());
        client.read(object, 0, bytes, scope);
        return read(sight, bytes.array());
      } catch (ReadException e) {
        return switch (e.kind()) {
          case NOT_FOUND -> List.of(Sight.absent(key));
          case CHANGED -> throw new ChangedException();
          default -> throw e;
        };
      }
    }

    private List<Sight> list(Listing listing) throws ReadException {
      ListPage page =
          client.list(
              Objects.requireNonNull(client.volume(Stage.VOLUME)),
              listing.folder(),
              listing.isRecursive() ? "" : "/",
              listing.startAfter(),
              listing.maxKeys(),
              ReadScope.forReader(DEADLINE.toMillis()));
      return withAbsent(
          listing, page.entries().stream().map(AtClient::entry).toList(), page.isLast());
    }

    private static Sight entry(ListPage.Entry entry) {
      return entry.isPrefix()
          ? Sight.present(entry.name())
          : new Sight(entry.name(), true, entry.size(), entry.etag());
    }
  }

  private static final class AtMount extends Observer {
    private final MountedDirectory mount;

    AtMount(MountedDirectory mount, BucketScript script) {
      super("the mount", script);
      this.mount = mount;
    }

    @Override
    boolean isBehindKernel() {
      return true;
    }

    @Override
    void ask(String key, RandomGenerator choices) {
      Path file = mount.path(key);
      List<Sight> absent = List.of(Sight.absent(key));
      switch (choices.nextInt(3)) {
        case 0 -> call("stat", () -> List.of(new Sight(key, true, Files.size(file), null)), absent);
        case 1 -> call("read", () -> read(Sight.present(key), Files.readAllBytes(file)), absent);
        default -> {
          Listing all = new Listing(folderAbove(key, choices), false, "", Integer.MAX_VALUE);
          call("listdir of /" + all.folder(), () -> list(all), withAbsent(all, List.of(), true));
        }
      }
    }

    private List<Sight> list(Listing all) throws IOException {
      Set<String> possible = Set.copyOf(script.names(all.folder(), false));
      try (Stream<Path> entries = Files.list(mount.path(all.folder()))) {
        List<Sight> shown =
            entries
                .map(entry -> all.folder() + entry.getFileName())
                .map(each -> Sight.present(possible.contains(each + "/") ? each + "/" : each))
                .toList();
        return withAbsent(all, shown, true);
      }
    }

    private void call(String what, Request request, List<Sight> whenMissing) {
      note(
          what,
          () -> {
            try {
              return request.send();
            } catch (NoSuchFileException _) {
              return whenMissing;
            } catch (IOException | UncheckedIOException e) {
              if (String.valueOf(e.getMessage()).contains("Stale file handle")) {
                throw new ChangedException();
              }
              throw e;
            }
          });
    }
  }
}
