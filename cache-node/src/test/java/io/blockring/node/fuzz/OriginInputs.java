package io.blockring.node.fuzz;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.Origins;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Calls to an origin whose store gives one odd answer. Anything but a result or an {@link
 * OriginException} is a finding, and so is a body that ends silently before its length.
 *
 * @param folder the key of the store's folder {@code sd/}
 */
record OriginInputs(OddServer store, OriginSettings settings, String folder)
    implements Function<Mutator, Input> {

  private enum Call {
    HEAD,
    MISSING,
    READ,
    LIST,
    CHECKSUM,
    PUT,
    PARTS,
    UPLOADS,
    DELETE
  }

  @Override
  public Input apply(Mutator odd) {
    List<Call> calls = List.of(Call.values());
    boolean writes = settings.location().provider().takesWrites();
    Call call = odd.pick(writes ? calls : calls.subList(0, Call.PUT.ordinal()));
    return new Input(call.name(), () -> send(call, odd));
  }

  private String send(Call call, Mutator odd) throws IOException {
    store.spoil(odd);
    // An origin remembers answers and failures, so each call gets a new one.
    OriginSettings atStore =
        OriginSettings.at(settings.location().url(), store.url(), settings.options().values())
            .withCredentials(settings.credentials());
    try (Origin origin = Origins.open(atStore, new OriginCounters())) {
      call(origin, call);
      return "OK";
    } catch (OriginException e) {
      return e.kind().name();
    } catch (RuntimeException e) {
      throw new IOException(store.spoiled(), e);
    }
  }

  private void call(Origin origin, Call call) throws OriginException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Input.DEADLINE_MILLIS);
    String key = folder + "a";
    switch (call) {
      case HEAD -> origin.head(key, deadline);
      case MISSING -> origin.getFirst(folder + "none", 5, deadline).close();
      case LIST -> origin.list(new ListPage.Query(folder, "/", "", 10), deadline);
      case READ, CHECKSUM -> {
        var identity = drain(origin.getFirst(key, 5, deadline)).metadata().identity();
        if (identity != null && call == Call.READ) {
          drain(origin.getRange(key, identity, 5, 0, 5, deadline));
        } else if (identity != null) {
          origin.checksum(key, identity, deadline);
        }
      }
      default -> write(requireNonNull(origin.writer()), call, key);
    }
  }

  private static void write(OriginWriter writer, Call call, String key) throws OriginException {
    var bytes = OriginWriter.Bytes.withMd5(Stores.CONTENT.getBytes(US_ASCII));
    switch (call) {
      case PUT -> writer.put(key, writer.properties(key), "", bytes);
      case PARTS -> {
        var upload = writer.begin(key, Map.of(), false);
        writer.complete(upload, List.of(writer.putPart(upload, 1, bytes)), "", Map.of(), () -> {});
      }
      case UPLOADS -> writer.uploads(key);
      default -> {
        var stored = writer.current(key);
        writer.delete(key, stored == null ? null : stored.etag());
      }
    }
  }

  private static Origin.Body drain(Origin.Body body) throws OriginException {
    try (body) {
      ByteBuffer bytes = ByteBuffer.allocateDirect(6);
      while (bytes.hasRemaining() && body.read(bytes) >= 0) {}
      if (bytes.position() != body.length()) {
        throw new IllegalStateException(bytes.position() + " of " + body.length() + " bytes");
      }
      return body;
    }
  }
}
