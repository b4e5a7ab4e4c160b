package io.blockring.node.cluster.state;

import io.blockring.client.host.DurableFile;
import io.blockring.client.names.Crcs;
import io.blockring.wire.v1.StateExchange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster state on disk: 8 bytes "BRSTATE1", length and CRC32C of what follows (big-endian
 * ints), then the records as one protobuf message. The file is always replaced as a whole.
 */
record StateFile(Path path) {
  private static final Logger LOG = LoggerFactory.getLogger(StateFile.class);
  private static final byte[] MAGIC = "BRSTATE1".getBytes(StandardCharsets.US_ASCII);
  private static final int HEADER = MAGIC.length + 2 * Integer.BYTES;

  /** Returns the records, or none when the file is missing or damaged. Peers send them again. */
  List<StateRecord> load() {
    if (!Files.exists(path)) {
      return List.of();
    }
    try {
      if (Files.size(path) > ClusterState.MAX_BYTES) {
        throw new IOException(Files.size(path) + " bytes, limit " + ClusterState.MAX_BYTES);
      }
      return parse(Files.readAllBytes(path));
    } catch (IOException e) {
      LOG.warn(
          "{} is damaged ({}): starting with an empty cluster state, peers will fill it; the file"
              + " is kept as .damaged",
          path,
          e.getMessage());
      renameDamaged();
      return List.of();
    }
  }

  private List<StateRecord> parse(byte[] file) throws IOException {
    byte[] content = Arrays.copyOfRange(file, Math.min(HEADER, file.length), file.length);
    if (!Arrays.equals(withHeader(content), file)) {
      throw new IOException("its header does not fit the " + content.length + " bytes behind it");
    }
    return StateRecord.ofWire(
        StateExchange.parseFrom(content).getRecordsList(),
        why -> LOG.warn("{} has a bad record, which is dropped: {}", path, why));
  }

  void save(Collection<StateRecord> records) throws IOException {
    StateExchange.Builder all = StateExchange.newBuilder();
    records.forEach(record -> all.addRecords(record.toWire()));
    DurableFile.replace(path, withHeader(all.build().toByteArray()));
  }

  private static byte[] withHeader(byte[] content) {
    ByteBuffer file = ByteBuffer.allocate(HEADER + content.length);
    file.put(MAGIC).putInt(content.length).putInt(Crcs.of(ByteBuffer.wrap(content))).put(content);
    return file.array();
  }

  private void renameDamaged() {
    try {
      Path damaged = path.resolveSibling(path.getFileName() + ".damaged");
      Files.move(path, damaged, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      LOG.warn("{} cannot be renamed: {}", path, e.toString());
    }
  }
}
