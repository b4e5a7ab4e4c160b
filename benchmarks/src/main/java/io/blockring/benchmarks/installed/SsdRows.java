package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;

import io.blockring.benchmarks.Goal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The rows {@code ssd} and {@code local}: one machine serves a large object from its own disk. */
record SsdRows(Bench bench) {
  private static final String NGINX =
      """
      daemon off; user root; pid %1$s/nginx.pid; error_log stderr; events {}
      http { access_log off; sendfile on; server { listen 127.0.0.1:8080 sndbuf=256k; root %1$s; } }
      """;

  void throughS3() throws Exception {
    String key = bench.bucket().put("ssd", GIB);
    try (Installation lone = bench.lone(Installation.DISK)) {
      Server server = lone.first();
      List<Process> node = lone.restart("");
      server.run(server.get(key) + " -o " + lone.folder().resolve(key));
      Path settings =
          Files.writeString(lone.folder().resolve("nginx.conf"), NGINX.formatted(lone.folder()));
      List<Process> nginx = List.of(server.start("nginx", "nginx -c " + settings));
      List<Process> probe = List.of(BareFile.start(server, lone.folder().resolve(key)));
      List<Rounds> all =
          bench.measure(
              Rounds.PASSING,
              List.of(
                  new Side(
                      "ssd, blockring",
                      node,
                      GIB,
                      _ -> CheckedReader.download(server, server.get(key))),
                  new Side(
                      "ssd, nginx",
                      nginx,
                      GIB,
                      _ -> CheckedReader.download(server, "curl -sSf 127.0.0.1:8080/" + key)),
                  new Side(
                      "ssd, probe",
                      probe,
                      GIB,
                      _ -> CheckedReader.download(server, BareFile.GET))));
      bench.reader().check(server, server.get(key));
      System.out.printf(
          Locale.ROOT, "the probe's CPU / nginx = %.2f%n", all.getLast().cpu() / all.get(1).cpu());
      Goal.atMost(
          "an object from the SSD, CPU / nginx", all.getFirst().cpu() / all.get(1).cpu(), 2.5);
    }
  }

  void throughMount() throws Exception {
    String key = bench.bucket().put("local/file", GIB);
    try (Installation lone = bench.lone(Installation.DISK)) {
      List<Process> node = lone.restart("");
      lone.warm("local");
      Server.Mount mount = lone.first().mount("");
      Server.Mount juicefs = new OtherMounts(bench.bucket(), lone).juicefsWith(Map.of(key, GIB));
      Side.Work theirRead = _ -> CheckedReader.checksum(juicefs.directory().resolve(key), GIB);
      theirRead.run(0); // Fills its cache.
      List<Rounds> both =
          bench.measure(
              Rounds.PASSING,
              List.of(
                  new Side(
                      "local, blockring",
                      mount.with(node),
                      GIB,
                      _ -> bench.reader().read(mount.directory().resolve(key), GIB)),
                  new Side("local, juicefs", List.of(juicefs.process()), GIB, theirRead)));
      Rounds ours = both.getFirst();
      Rounds theirs = both.getLast();
      Goal.atLeast("local, speed / JuiceFS", ours.speed() / theirs.speed(), 1.2);
      Goal.atMost("local, CPU / JuiceFS", ours.cpu() / theirs.cpu(), 1.4);
      Goal.atMost("local, bytes from the bucket", ours.bucketBytes() + theirs.bucketBytes(), 0);
    }
  }
}
