package io.blockring.chaos;

import io.blockring.cachectl.admin.Json;
import io.blockring.chaos.BucketHistory.Answer;
import io.blockring.chaos.BucketHistory.Sight;
import io.blockring.client.CacheClient;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.ClientReader;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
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
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Asks one node, client or mount about known keys, without retries. It returns all that an answer
 * says, absence included. Safe for many threads.
 */
abstract class Observer {
  static final String MOUNT = "the mount";

  private static final Duration DEADLINE = Duration.ofSeconds(60);

  /** The object changed while it was read. */
  private static final class ChangedException extends Exception {
    private static final long serialVersionUID = 1L;
  }

  /** Knows every key that the observed folder can have, and the bytes of each version. */
  interface Script {
    /** Returns all keys in order. */
    NavigableSet<String> keys();

    List<SampleFile> versions(String key);
  }

  /**
   * What an observer looks at.
   *
   * @param prefix stands before each key of the script; empty, or a folder with its slash
   */
  record View(String volume, String prefix, Script script) {
    String path(String key) {
      return "/" + volume + "/" + prefix + key;
    }
  }

  /**
   * The result of one request. The answer of a failed request says nothing.
   *
   * @param error null also if the object changed while it was read, which the promises allow
   */
  record Observed(Answer answer, @Nullable Exception error) {
    /** Whether an answer came, but was malformed or had bytes of no single version. */
    boolean isWrong() {
      return error instanceof RuntimeException && !(error instanceof UncheckedIOException);
    }
  }

  private interface Request {
    List<Sight> send() throws Exception;
  }

  /** The names of a folder after {@code startAfter}, which is empty for all. */
  private record Listing(String folder, boolean isRecursive, String startAfter, int maxKeys) {}

  final View view;
  private final String name;

  private Observer(String name, View view) {
    this.name = name;
    this.view = view;
  }

  /** Asks a node's S3 port and its admin port, past whatever forwards to them. */
  static Observer at(LocalNode node, HttpClient http, View view) {
    return new AtNode(node, http, view);
  }

  static Observer at(CacheClient client, View view) {
    return new AtClient(client, view);
  }

  /** Asks a mount of all volumes. */
  static Observer at(MountedDirectory mount, View view) {
    return new AtMount(mount, view);
  }

  /** Sends one request whose answer says something about this key or a folder above it. */
  abstract Observed ask(String key, RandomGenerator choices);

  boolean isBehindKernel() {
    return false;
  }

  String name() {
    return name;
  }

  final Observed note(String what, Request request) {
    long began = System.nanoTime();
    List<Sight> sights = List.of();
    Exception error = null;
    try {
      sights = request.send();
    } catch (ChangedException _) {
      // The promises allow it. The tests bound the share of answers that say nothing.
    } catch (Exception e) {
      error = e;
    }
    return new Observed(new Answer(what, began, System.nanoTime(), sights), error);
  }

  /** Returns, in order, every name that a listing of this folder can ever show. */
  final List<String> names(String folder, boolean isRecursive) {
    return view.script().keys().subSet(folder, folder + Character.MAX_VALUE).stream()
        .map(key -> {
          int slash = isRecursive ? -1 : key.indexOf('/', folder.length());
          return slash < 0 ? key : key.substring(0, slash + 1);
        })
        .distinct()
        .toList();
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
        names(folder, isRecursive).stream()
            .filter(each -> each.compareTo(key) < 0 && !each.endsWith("/"))
            .toList();
    int start = before.size() - 1 - choices.nextInt(maxKeys);
    return new Listing(folder, isRecursive, start < 0 ? "" : before.get(start), maxKeys);
  }

  /** Adds the absence of each name that the listing passed over. */
  final List<Sight> withAbsent(Listing listing, List<Sight> shown, boolean isLast) {
    Set<String> listed = shown.stream().map(Sight::name).collect(Collectors.toSet());
    String end = listed.stream().max(String::compareTo).orElse("");
    Stream<Sight> absent =
        names(listing.folder(), listing.isRecursive()).stream()
            .filter(each -> each.compareTo(listing.startAfter()) > 0)
            .filter(each -> (isLast || each.compareTo(end) < 0) && !listed.contains(each))
            .map(Sight::absent);
    return Stream.concat(shown.stream(), absent).toList();
  }

  /**
   * Returns the version that was announced and has exactly these bytes from the offset to its end.
   *
   * @throws IllegalStateException if there is none
   */
  final List<Sight> read(Sight announced, int offset, byte[] bytes) {
    for (SampleFile file : view.script().versions(announced.name())) {
      if (file.size() == offset + bytes.length
          && announced.fits(Sight.of(file))
          && file.firstDifference(offset, ByteBuffer.wrap(bytes)) < 0) {
        return List.of(Sight.of(file));
      }
    }
    throw new IllegalStateException(
        "%s was announced %s, but the %d bytes from offset %d are of no such version"
            .formatted(announced.name(), announced, bytes.length, offset));
  }

  /** Returns the text of the first such element. */
  static String element(String xml, String name) {
    int start = xml.indexOf("<" + name + ">");
    if (start < 0) {
      throw new IllegalStateException("there is no " + name + " in " + xml);
    }
    return xml.substring(start + name.length() + 2, xml.indexOf("</" + name + ">", start));
  }

  /** Returns the node's S3 port, past whatever forwards to it. */
  static URI s3(LocalNode node, String target) {
    return URI.create("http://" + node.host().bound() + ":" + node.ports().s3() + target);
  }

  private static final class AtNode extends Observer {
    private static final Pattern ENTRY =
        Pattern.compile("<Contents>.*?</Contents>|<CommonPrefixes>.*?</CommonPrefixes>");
    private static final Pattern CHANGED = Pattern.compile("is gone|changed|overwritten");

    private final LocalNode node;
    private final HttpClient http;

    AtNode(LocalNode node, HttpClient http, View view) {
      super(node.name(), view);
      this.node = node;
      this.http = http;
    }

    @Override
    Observed ask(String key, RandomGenerator choices) {
      return switch (choices.nextInt(7)) {
        case 0 -> note("GET", () -> object("GET", key, 0));
        case 1 -> {
          int offset = choices.nextInt(1, BucketScript.MIN_BYTES);
          yield note("GET of a range", () -> object("GET", key, offset));
        }
        case 2, 3 -> note("HEAD", () -> object("HEAD", key, 0));
        case 4 -> note("admin stat", () -> stat(key));
        default -> {
          Listing listing = listingAround(key, choices);
          yield note(listing.toString(), () -> list(listing));
        }
      };
    }

    private List<Sight> object(String method, String key, int offset) throws Exception {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(s3(node, view.path(key)))
              .method(method, HttpRequest.BodyPublishers.noBody());
      HttpResponse<byte[]> response =
          send(offset == 0 ? request : request.header("range", "bytes=" + offset + "-"));
      if (response.statusCode() == 404) {
        return List.of(Sight.absent(key));
      }
      long size = offset + response.headers().firstValueAsLong("content-length").orElseThrow();
      Sight sight = new Sight(key, true, size, response.headers().firstValue("etag").orElse(""));
      return method.equals("GET") ? read(sight, offset, response.body()) : List.of(sight);
    }

    private List<Sight> stat(String key) throws Exception {
      String target = "/api/v1/stat?path=" + view.path(key);
      HttpResponse<byte[]> response =
          send(HttpRequest.newBuilder(node.adminEndpoint().resolve(target)));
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
                  view.volume(),
                  view.prefix() + listing.folder(),
                  listing.maxKeys(),
                  listing.isRecursive() ? "" : "&delimiter=/",
                  listing.startAfter().isEmpty()
                      ? ""
                      : "&start-after=" + view.prefix() + listing.startAfter());
      String page = text(send(HttpRequest.newBuilder(s3(node, target))));
      List<Sight> shown = ENTRY.matcher(page).results().map(found -> entry(found.group())).toList();
      return withAbsent(listing, shown, element(page, "IsTruncated").equals("false"));
    }

    private Sight entry(String xml) {
      int skipped = view.prefix().length();
      if (xml.startsWith("<CommonPrefixes>")) {
        return Sight.present(element(xml, "Prefix").substring(skipped));
      }
      String etag = element(xml, "ETag").replace("&quot;", "\"");
      String key = element(xml, "Key").substring(skipped);
      return new Sight(key, true, Long.valueOf(element(xml, "Size")), etag);
    }

    /** Returns an answer with status 200, 206 or 404. */
    private HttpResponse<byte[]> send(HttpRequest.Builder request) throws Exception {
      HttpResponse<byte[]> response =
          http.send(request.timeout(DEADLINE).build(), HttpResponse.BodyHandlers.ofByteArray());
      int status = response.statusCode();
      if ((status == 409 || status == 503) && CHANGED.matcher(text(response)).find()) {
        throw new ChangedException();
      }
      if (status != 200 && status != 206 && status != 404) {
        throw new IOException(response.uri() + " answers " + status + " " + text(response));
      }
      return response;
    }

    private static String text(HttpResponse<byte[]> response) {
      return new String(response.body(), StandardCharsets.UTF_8);
    }
  }

  private static final class AtClient extends Observer {
    private final CacheClient client;

    AtClient(CacheClient client, View view) {
      super("the Java client", view);
      this.client = client;
    }

    @Override
    Observed ask(String key, RandomGenerator choices) {
      return switch (choices.nextInt(3)) {
        case 0 -> note("open", () -> open(key, false));
        case 1 -> note("read", () -> open(key, true));
        default -> {
          Listing listing = listingAround(key, choices);
          yield note(listing.toString(), () -> list(listing));
        }
      };
    }

    private List<Sight> open(String key, boolean isRead) throws ReadException, ChangedException {
      ReadScope scope = ReadScope.forReader(DEADLINE.toMillis());
      try {
        OpenObject object = ClientReader.open(client, view.path(key), scope);
        Sight sight = new Sight(key, true, object.size(), object.etag());
        if (!isRead) {
          return List.of(sight);
        }
        ByteBuffer bytes = ByteBuffer.allocate((int) object.size());
        client.read(object, 0, bytes, scope);
        return read(sight, 0, bytes.array());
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
              Objects.requireNonNull(client.volume(view.volume())),
              new ListPage.Query(
                  view.prefix() + listing.folder(),
                  listing.isRecursive() ? "" : "/",
                  listing.startAfter().isEmpty() ? "" : view.prefix() + listing.startAfter(),
                  listing.maxKeys()),
              ReadScope.forReader(DEADLINE.toMillis()));
      return withAbsent(listing, page.entries().stream().map(this::entry).toList(), page.isLast());
    }

    private Sight entry(ListPage.Entry entry) {
      String key = entry.name().substring(view.prefix().length());
      return entry.isPrefix()
          ? Sight.present(key)
          : new Sight(key, true, entry.size(), entry.etag());
    }
  }

  private static final class AtMount extends Observer {
    private final MountedDirectory mount;

    AtMount(MountedDirectory mount, View view) {
      super(MOUNT, view);
      this.mount = mount;
    }

    @Override
    boolean isBehindKernel() {
      return true;
    }

    @Override
    Observed ask(String key, RandomGenerator choices) {
      Path file = path(key);
      List<Sight> absent = List.of(Sight.absent(key));
      String folder = folderAbove(key, choices);
      return switch (choices.nextInt(folder.isEmpty() ? 3 : 4)) {
        case 0 -> call("stat", () -> List.of(new Sight(key, true, Files.size(file), null)), absent);
        case 1 -> call("read", () -> read(Sight.present(key), 0, Files.readAllBytes(file)), absent);
        case 2 -> {
          Listing all = new Listing(folder, false, "", Integer.MAX_VALUE);
          yield call("listdir of /" + folder, () -> list(all), withAbsent(all, List.of(), true));
        }
        default -> call("stat", () -> statFolder(folder), List.of(Sight.absent(folder)));
      };
    }

    private Path path(String key) {
      return mount.path(view.path(key).substring(1));
    }

    private List<Sight> statFolder(String folder) throws IOException {
      if (!Files.readAttributes(path(folder), BasicFileAttributes.class).isDirectory()) {
        throw new IllegalStateException(folder + " is no directory");
      }
      return List.of(Sight.present(folder));
    }

    private List<Sight> list(Listing all) throws IOException {
      Set<String> possible = Set.copyOf(names(all.folder(), false));
      try (Stream<Path> entries = Files.list(path(all.folder()))) {
        List<Sight> shown =
            entries
                .map(entry -> all.folder() + entry.getFileName())
                .map(each -> Sight.present(possible.contains(each + "/") ? each + "/" : each))
                .toList();
        return withAbsent(all, shown, true);
      }
    }

    private Observed call(String what, Request request, List<Sight> whenMissing) {
      return note(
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
