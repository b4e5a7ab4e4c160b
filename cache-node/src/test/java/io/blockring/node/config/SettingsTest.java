package io.blockring.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.client.units.ByteSize;
import io.blockring.node.config.BlockStoreSettings.Disk;
import io.blockring.node.config.VolumeSettings.Freshness;
import io.blockring.origin.IdentityMode;
import java.io.IOException;
import java.net.BindException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SettingsTest {
  @TempDir Path directory;

  @Test
  void defaults_alone_make_a_node_on_loopback() throws Exception {
    NodeSettings settings = Settings.read(List.of(), Map.of(), _ -> {});

    assertThat(settings.ports())
        .isEqualTo(new PortSettings("127.0.0.1", 7070, 7071, 7072, 7073, 7074));
    assertThat(settings.cluster().grace()).isEqualTo(Duration.ofMinutes(10));
    assertThat(settings.node().weight()).isEqualTo("auto");
    assertThat(settings.weightUnits()).isEqualTo(10);
    assertThat(settings.advertisedHost()).isEqualTo("127.0.0.1");
    assertThat(settings.volumes()).isEmpty();
  }

  @Test
  void reads_every_kind_of_value_from_yaml() throws Exception {
    NodeSettings settings =
        fromYaml(
            """
            node: {stateDir: /tmp/state, weight: 7, zone: no}
            cluster:
              join: [dns:blockring.example, "file:/etc/peers", "10.0.0.1:5701"]
              grace: 90s
            store:
              disks:
                - {path: /disk0, budget: 100GiB}
                - path: /disk1
                  budget: 80%
                  freeSpaceFloor: 2GiB
            volumes:
              models:
                origin:
                  url: s3://acme-models/prod
                  pathStyle: true
                source: {url: "s3://acme-models-eu/prod", region: eu-west-1, requestTimeout: 2m}
                freshness: ttl:5m
                identity: version-id
              data.sets:
                origin: {url: "file:///data"}
              mirrored:
                source: {url: "s3://elsewhere"}
            """);

    assertThat(settings.node().zone()).isEqualTo("no");
    assertThat(settings.weightUnits()).isEqualTo(7);
    assertThat(settings.cluster().join().stream().map(JoinEntry::toString))
        .containsExactly("dns:blockring.example", "file:/etc/peers", "10.0.0.1:5701");
    assertThat(settings.cluster().grace()).isEqualTo(Duration.ofSeconds(90));
    assertThat(settings.store().disks())
        .containsExactly(
            new Disk(Path.of("/disk0"), Amount.parse("100GiB"), new ByteSize(1L << 30)),
            new Disk(Path.of("/disk1"), Amount.parse("80%"), new ByteSize(2L << 30)));
    assertThat(settings.volumes()).containsOnlyKeys("models", "data.sets", "mirrored");
    VolumeSettings models = volume(settings, "models");
    assertThat(models.freshness()).isEqualTo(new Freshness(Duration.ofMinutes(5)));
    assertThat(models.identity()).isEqualTo(IdentityMode.VERSION_ID);
    assertThat(models.origin().options()).containsEntry("pathStyle", "true");
    assertThat(models.isMirror()).isTrue();
    assertThat(models.source().options()).containsEntry("region", "eu-west-1");
    assertThat(models.source().options()).containsEntry("pathStyle", "false");
    assertThat(models.source().requestTimeout()).hasMinutes(2);
    assertThat(volume(settings, "mirrored").origin().isGiven()).isFalse();
    assertThat(volume(settings, "data.sets").isMirror()).isFalse();
    assertThat(models.blockBytes().bytes()).isEqualTo(4 << 20);
  }

  @Test
  void flags_win_over_environment_and_environment_over_yaml() throws Exception {
    Path file =
        yaml("ports: {s3: 1, blocks: 2, control: 3}\nvolumes: {a.b: {origin: {url: s3://aa}}}");
    NodeSettings settings =
        Settings.read(
            List.of(
                "--ports.control=33",
                "--config",
                file.toString(),
                "--volumes.a.b.origin.region=there"),
            Map.of(
                "BLOCKRING_PORTS_CONTROL", "31",
                "BLOCKRING_PORTS_BLOCKS", "22",
                "BLOCKRING_VOLUMES_A_B_BLOCK_BYTES", "1MiB",
                "BLOCKRING_CLUSTER_JOIN", "one:1, two:2"),
            _ -> {});

    assertThat(settings.ports()).isEqualTo(new PortSettings("127.0.0.1", 1, 22, 33, 7073, 7074));
    assertThat(volume(settings, "a.b").blockBytes()).isEqualTo(new ByteSize(1 << 20));
    assertThat(volume(settings, "a.b").origin().options()).containsEntry("region", "there");
    assertThat(settings.cluster().join().stream().map(JoinEntry::toString))
        .containsExactly("one:1", "two:2");
  }

  @Test
  void completion_offers_the_present_keys() {
    assertThat(Settings.flags())
        .contains("--store.disks.0.path=FILE", "--volumes.NAME.replicas=VALUE")
        .doesNotContain("--cluster.seed=VALUE", "--s3.domain=VALUE")
        .doesNotHaveDuplicates();
  }

  @Test
  void the_first_argument_may_name_the_file() throws Exception {
    String file = yaml("ports: {s3: 1, blocks: 2}").toString();

    assertThat(Settings.read(List.of(file, "--ports.blocks=3"), Map.of(), _ -> {}).ports())
        .isEqualTo(new PortSettings("127.0.0.1", 1, 3, 7072, 7073, 7074));
  }

  @Test
  void numbered_entries_make_lists_without_a_file() throws Exception {
    NodeSettings settings =
        Settings.read(
            List.of("--store.disks.0.path=/a", "--store.disks.0.budget=1GiB"),
            Map.of("BLOCKRING_STORE_DISKS_1_PATH", "/b", "BLOCKRING_STORE_DISKS_1_BUDGET", "2GiB"),
            _ -> {});

    assertThat(settings.store().disks())
        .extracting(Disk::path)
        .containsExactly(Path.of("/a"), Path.of("/b"));
  }

  @Test
  void names_the_nearest_key_and_the_place_of_an_unknown_one() throws Exception {
    Path file =
        yaml(
            "node:\n"
                + "  statedir: /x\n"
                + "volumes:\n"
                + "  sd:\n"
                + "    orgin: {url: s3://bb}\n"
                + "memory: {kept: 1}\n"
                + "chaos: 1\n");
    SettingsException refused =
        refused(
            List.of("--config=" + file, "--ports.contrl=1", "--volumes.sd.origin=s3://bb"),
            Map.of("BLOCKRING_STORE_DISK_0_PATH", "/x", "BLOCKRING_LIMITS_BYTES_IN_FLIHT", "1"));

    assertThat(refused.problems())
        .contains(
            file + ":2: node.statedir is not a setting; the nearest is node.stateDir",
            file + ":5: volumes.sd.orgin is not a setting; the nearest is volumes.sd.origin",
            file + ":7: chaos is not a setting",
            "environment BLOCKRING_STORE_DISK_0_PATH: store.disk.0.path is not a setting; the"
                + " nearest is store.disks",
            "environment BLOCKRING_LIMITS_BYTES_IN_FLIHT: limits.bytes.in.fliht is not a setting;"
                + " the nearest is limits.bytesInFlight",
            "flag --ports.contrl: ports.contrl is not a setting; the nearest is ports.control")
        .anySatisfy(
            p -> assertThat(p).contains(":6: memory.kept is not a setting; the nearest is memory."))
        .anySatisfy(p -> assertThat(p).contains("volumes.sd.origin takes keys and values (url,"));
  }

  @Test
  void lists_all_problems_at_once() throws Exception {
    Path file =
        yaml(
            """
            cluster: {grace: soon, slotBits: 40}
            ports: {s3: 99999, admin: 7071}
            memory: {size: 3 XB}
            volumes:
              m: {origin: {url: ftp://x}, blockBytes: 3MiB, replicas: 4, writable: maybe}
              n: {freshness: always, blockBytes: 8MiB}
              o: {origin: {region: eu}, source: {url: s3://dd, hedgeAfter: 1h}}
              p: {origin: {url: s3://bb}, source: {url: "s3://bb/"}}
              q: {origin: s3://bb}
              r: {origin: {url: file:///bb}, source: {url: s3://cc}, mirror: {rate: 1KiB}}
            limits: [1]
            store: {disks: [{path: /a, budget: lots}, {path: "", budget: 1GiB}, {path: /c}]}
            """);
    SettingsException refused =
        refused(List.of("--config=" + file, "--ports.host=0.0.0.0", "extra"), Map.of());

    assertThat(refused.problems())
        .anySatisfy(p -> assertThat(p).contains(":1: cluster.grace: 'soon' is not a duration"))
        .anySatisfy(
            p -> assertThat(p).contains(":1: cluster.slotBits: 40 is not between 10 and 24"))
        .anySatisfy(p -> assertThat(p).contains(":2: ports.s3: 99999 is not between"))
        .anySatisfy(p -> assertThat(p).contains(":2: ports.admin: 7071", "port of ports.blocks"))
        .anySatisfy(p -> assertThat(p).contains(":3: memory.size: '3 XB' is not a size"))
        .anySatisfy(p -> assertThat(p).contains(":5: volumes.m.origin.url: 'ftp://x' is neither"))
        .anySatisfy(p -> assertThat(p).contains(":5: volumes.m.blockBytes: 3MiB is not a power"))
        .anySatisfy(p -> assertThat(p).contains(":5: volumes.m.replicas: 4 is not between 1 and 3"))
        .anySatisfy(p -> assertThat(p).contains("m.writable: 'maybe' is not one of"))
        .anySatisfy(p -> assertThat(p).contains(":6: volumes.n.blockBytes: 8MiB", "and 4MiB"))
        .anySatisfy(p -> assertThat(p).contains(":6: volumes.n.origin.url: is not set, nor"))
        .anySatisfy(p -> assertThat(p).contains(":7: volumes.o.origin.url: is not set, but other"))
        .anySatisfy(p -> assertThat(p).contains("o.source.hedgeAfter: PT1H is not between"))
        .anySatisfy(p -> assertThat(p).contains(":8: volumes.p.origin.url: s3://bb", "overlap"))
        .anySatisfy(p -> assertThat(p).contains(":9: volumes.q.origin takes keys and values (url,"))
        .anySatisfy(p -> assertThat(p).contains("file:///bb cannot be a mirror's own bucket"))
        .anySatisfy(p -> assertThat(p).contains(":10: volumes.r.mirror.rate: 1KiB is not at least"))
        .anySatisfy(p -> assertThat(p).contains(":11: limits takes keys and values"))
        .anySatisfy(p -> assertThat(p).contains(":12: store.disks.0.budget: 'lots' is not a size"))
        .anySatisfy(p -> assertThat(p).contains(":12: store.disks.1.path: is not set"))
        .anySatisfy(p -> assertThat(p).contains(":12: store.disks.2.budget: is not set"))
        .anySatisfy(p -> assertThat(p).contains("argument 'extra'"))
        .anySatisfy(p -> assertThat(p).contains("flag --ports.host: ports.host: 0.0.0.0 is not"))
        .hasSize(23)
        .isSortedAccordingTo(Comparator.comparingInt(SettingsTest::line));
  }

  @Test
  void takes_no_empty_text_for_a_number_or_a_switch() {
    SettingsException refused =
        refused(List.of("--volumes.m.origin.pathStyle="), Map.of("BLOCKRING_PORTS_S3", ""));

    assertThat(refused.problems())
        .anySatisfy(p -> assertThat(p).contains("_S3: ports.s3: '' is not a whole number"))
        .anySatisfy(p -> assertThat(p).contains("origin.pathStyle: '' is not true or false"))
        .hasSize(2);
  }

  /** Every row of the table in docs/operate/security.md. */
  @Test
  void leaves_loopback_only_with_credentials_and_encryption() throws Exception {
    String keys = "--security.keysFile=k";
    List<String> tls = List.of("--security.tls.certificate=c", "--security.tls.key=k");
    List<String> mtls =
        List.of("--security.mtls.certificate=c", "--security.mtls.key=k", "--security.mtls.ca=a");
    String trusted = "--trusted-network";
    String secret = "--security.cluster.tokenFile=t";

    assertThat(missing(List.of()))
        .contains("S3 and admin need security.keysFile")
        .contains("S3 and admin need security.tls.certificate")
        .contains("blocks and control need security.mtls.certificate")
        .contains("--insecure");
    assertThat(missing(flags(tls, mtls))).contains("keysFile").doesNotContain("need security.tls");
    assertThat(missing(flags(List.of(keys), mtls)))
        .contains("need security.tls")
        .doesNotContain("blocks and control");
    assertThat(missing(flags(List.of(keys), tls)))
        .contains("blocks and control")
        .doesNotContain("S3 and admin");
    assertThat(missing(List.of(keys, trusted)))
        .contains("blocks and control")
        .doesNotContain("S3 and admin");
    assertThat(missing(List.of(trusted, secret))).contains("keysFile").doesNotContain("blocks and");
    assertThat(missing(flags(List.of(keys, secret), tls))).contains("blocks and control");

    assertThat(missing(flags(flags(List.of(keys), tls), mtls))).isEmpty();
    assertThat(missing(List.of(keys, trusted, secret))).isEmpty();
    assertThat(missing(flags(flags(List.of(keys, trusted), tls), mtls))).isEmpty();
    assertThat(missing(List.of("--insecure"))).isEmpty();
    assertThat(Settings.read(List.of(), Map.of(), _ -> {}).ports().isLoopback()).isTrue();
  }

  private static List<String> flags(List<String> some, List<String> more) {
    List<String> all = new ArrayList<>(some);
    all.addAll(more);
    return all;
  }

  /** What a node that shall listen everywhere says is missing. */
  private String missing(List<String> flags) throws SettingsException {
    List<String> all = flags(List.of("--ports.host=192.0.2.1"), flags);
    try {
      Settings.read(all, Map.of(), _ -> {});
      return "";
    } catch (SettingsException e) {
      assertThat(e.problems()).singleElement().asString().contains("192.0.2.1 is not loopback");
      return e.problems().getFirst();
    }
  }

  @Test
  void refuses_half_a_certificate_and_two_ways_for_one_purpose() {
    assertThat(refused(List.of("--security.tls.key=k"), Map.of()))
        .hasMessageContaining("tls.certificate: is not set, but key is");
    assertThat(refused(List.of("--security.mtls.ca=a"), Map.of()))
        .hasMessageContaining("mtls.certificate: is not set, but ca is");
    assertThat(
            refused(
                List.of(
                    "--security.mtls.ca=a",
                    "--security.mtls.key=k",
                    "--security.mtls.certificate=c",
                    "--security.cluster.tokenFile=t"),
                Map.of()))
        .hasMessageContaining("two ways for one purpose");
  }

  @Test
  void says_where_a_file_is_not_yaml_and_what_is_given_twice() throws Exception {
    Path broken = yaml("ports:\n  s3: [1\n");
    assertThat(refused(List.of("--config=" + broken), Map.of()).problems())
        .singleElement()
        .asString()
        .contains("not YAML");
    Path twice = yaml("ports:\n  s3: 1\n  s3: 2\n");
    assertThat(refused(List.of("--config=" + twice), Map.of()).problems())
        .containsExactly(twice + ":3: ports.s3 is given twice");
    assertThat(refused(List.of("--config=/nowhere/x.yaml"), Map.of()).problems())
        .singleElement()
        .asString()
        .contains("/nowhere/x.yaml: cannot be read");
  }

  @Test
  void the_last_of_two_files_counts_as_the_last_of_other_flags_does() {
    List<String> flags = List.of("--config=/nowhere/a", "--config", "/nowhere/b");
    assertThat(refused(flags, Map.of()).problems())
        .singleElement()
        .asString()
        .startsWith("/nowhere/b: cannot be read");
  }

  @Test
  void refuses_a_mirror_whose_own_bucket_has_a_flag_but_no_url() {
    List<String> flags =
        List.of("--volumes.m.source.url=s3://far", "--volumes.m.origin.pathStyle=true");
    assertThatThrownBy(() -> Settings.read(flags, Map.of(), _ -> {}))
        .hasMessageContaining("volumes.m.origin.url: is not set, but other keys");
  }

  @Test
  void refuses_two_volumes_that_share_blocks_but_not_their_settings() throws Exception {
    Path file =
        yaml(
            """
            volumes:
              a: {origin: {url: s3://bb}, freshness: always}
              b: {origin: {url: s3://bb/, credentials: {profile: other}}}
              c: {origin: {url: s3://bb}, blockBytes: 1MiB}
            """);
    assertThat(refused(List.of("--config=" + file), Map.of()).problems())
        .singleElement()
        .asString()
        .contains("'a' and 'b' are one origin");
    Path equal = yaml("volumes: {a: {origin: {url: s3://bb}}, b: {origin: {url: s3://bb}}}");
    assertThat(Settings.read(List.of("--config=" + equal), Map.of(), _ -> {}).volumes()).hasSize(2);
  }

  @Test
  void names_one_place_alike_however_it_is_written() throws Exception {
    Path file =
        yaml(
            """
            volumes:
              a: {origin: {url: "file:///a/../b"}}
              b: {origin: {url: "file:///b/"}, freshness: always}
            """);
    assertThat(refused(List.of("--config=" + file), Map.of()).problems())
        .singleElement()
        .asString()
        .contains("'a' and 'b' are one origin");
  }

  @Test
  void a_mirror_has_the_id_of_its_source() throws Exception {
    NodeSettings settings =
        fromYaml(
            """
            volumes:
              plain: {origin: {url: s3://far, endpoint: "http://there:9000"}}
              mirror:
                origin: {url: s3://near}
                source: {url: s3://far/, endpoint: "http://there:9000/"}
                blockBytes: 1MiB
            """);
    VolumeSettings plain = volume(settings, "plain");
    VolumeSettings mirror = volume(settings, "mirror");
    assertThat(mirror.authoritativeOrigin()).isEqualTo(mirror.source());
    assertThat(mirror.id()).isNotEqualTo(plain.id());
    assertThat(
            new VolumeSettings(
                    mirror.origin(),
                    mirror.source(),
                    mirror.mirror(),
                    mirror.identity(),
                    mirror.freshness(),
                    Duration.ofHours(24),
                    mirror.checksPerSecond(),
                    mirror.budget(),
                    plain.blockBytes(),
                    mirror.compression(),
                    mirror.replicas(),
                    mirror.writes(),
                    mirror.store())
                .id())
        .isEqualTo(plain.id());
  }

  @Test
  void refuses_an_own_bucket_that_may_lie_within_the_source_or_around_it() throws Exception {
    assertThat(overlaps("s3://bb/prod", "s3://bb")).isTrue();
    assertThat(overlaps("s3://bb", "s3://bb/prod")).isTrue();
    assertThat(overlaps("s3://bb/prod", "s3://bb/prod/")).isTrue();
    assertThat(overlaps("s3://bb/prod", "s3://bb/production")).isFalse();
    assertThat(overlaps("s3://bb/prod", "s3://cc/prod")).isFalse();
  }

  private static boolean overlaps(String origin, String source) throws Exception {
    List<String> arguments =
        List.of(
            "--volumes.m.origin.url=" + origin,
            "--volumes.m.origin.endpoint=http://here:9000",
            "--volumes.m.source.url=" + source,
            "--volumes.m.source.endpoint=http://there:9000");
    try {
      Settings.read(arguments, Map.of(), _ -> {});
      return false;
    } catch (SettingsException e) {
      assertThat(e.problems()).anySatisfy(p -> assertThat(p).contains(origin, source, "overlap"));
      return true;
    }
  }

  @Test
  void refuses_fewer_open_files_than_may_be_needed() throws Exception {
    NodeSettings few = Settings.read(List.of("--limits.connections=1"), Map.of(), _ -> {});
    few.checkOpenFiles();
    assertThat(few.openFilesNeeded())
        .as("own files, S3, admin, four reserves")
        .isGreaterThan(512 + 1024 + 256 + 4 * 64);
    NodeSettings many =
        Settings.read(List.of("--limits.connections=2000000000"), Map.of(), _ -> {});
    assertThatThrownBy(many::checkOpenFiles)
        .isInstanceOf(StartException.class)
        .hasMessageContaining("may need 40000")
        .hasMessageContaining("limits.connections");
  }

  @Test
  void a_disk_that_has_small_files_needs_more_open_files() throws Exception {
    Path file = directory.resolve("node.yaml");
    Files.writeString(file, "store: {disks: [{path: '%s', budget: 7000GiB}]}".formatted(directory));
    NodeSettings settings = Settings.read(List.of("--config=" + file), Map.of(), _ -> {});
    long whenNew = settings.openFilesNeeded();
    String head =
        "blockring block store\nformat 2\ndisk 0000000000000001\nslot-bytes 4194304\nsegment-slots 512\n";
    CRC32C crc = new CRC32C();
    crc.update(head.getBytes(StandardCharsets.ISO_8859_1));
    Files.writeString(
        directory.resolve("format"), head + "crc32c %08x\n".formatted(crc.getValue()));

    assertThat(settings.openFilesNeeded() - whenNew).isEqualTo(2 * (3500 - 256));
  }

  @Test
  void a_port_in_use_is_told_from_other_trouble() {
    IOException inUse = new IOException(new BindException("Address already in use"));
    assertThat(StartException.port("block port", "ports.blocks", "127.0.0.1", 7071, inUse))
        .hasMessageContaining("another process has it")
        .hasMessageContaining("127.0.0.1:7071")
        .hasMessageContaining("ports.blocks");
    IOException denied = new IOException("Permission denied");
    assertThat(StartException.port("block port", "ports.blocks", "x", 1, denied))
        .hasMessageContaining("Permission denied")
        .hasMessageContaining("ports.blocks");
  }

  @Test
  void passes_over_what_kubernetes_puts_into_the_environment() throws Exception {
    NodeSettings settings =
        Settings.read(
            List.of(),
            Map.of(
                "BLOCKRING_PORT", "tcp://10.0.0.1:7070",
                "BLOCKRING_PORT_7070_TCP_ADDR", "10.0.0.1",
                "BLOCKRING_SERVICE_PORT_S3", "7070",
                "BLOCKRING_SERVICE_HOST", "10.0.0.1"),
            _ -> {});
    assertThat(settings.ports().s3()).isEqualTo(7070);
  }

  /** Problems of flags come last. */
  private static int line(String problem) {
    String[] parts = problem.split(":", 3);
    return parts[1].matches("\\d+") ? Integer.parseInt(parts[1]) : Integer.MAX_VALUE;
  }

  private static VolumeSettings volume(NodeSettings settings, String name) {
    return Objects.requireNonNull(settings.volumes().get(name));
  }

  private NodeSettings fromYaml(String text) throws Exception {
    return Settings.read(List.of("--config=" + yaml(text)), Map.of(), _ -> {});
  }

  private Path yaml(String text) throws Exception {
    return Files.writeString(Files.createTempFile(directory, "node", ".yaml"), text);
  }

  private static SettingsException refused(List<String> flags, Map<String, String> environment) {
    return catchThrowableOfType(
        SettingsException.class, () -> Settings.read(flags, environment, _ -> {}));
  }
}
