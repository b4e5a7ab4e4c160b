package io.blockring.demo;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockring.cachectl.Environment;
import io.blockring.cachectl.command.Cachectl;
import io.blockring.client.credentials.SecretFile;
import io.blockring.node.config.HandoffRate;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.Settings;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/** The chart without a cluster. packaging/helm/cluster-test.sh runs the chart on Kubernetes. */
class HelmChartIT {
  private static final Path CHART = Path.of("../packaging/helm");
  private static final String FOLDER = "servers/blockring.cache.svc";
  private static final String EXAMPLE =
      " . -n cache --kube-version 1.34.0 -f examples/values.yaml ";
  private static final String TEMPLATE = "helm template blockring" + EXAMPLE;
  private static final String FROM_INIT = "-f \"$WORK\"/" + FOLDER + "/values.yaml ";

  @TempDir Path work;
  private String hostGroup = "0";

  /** A shell command that may end a call to the API server. */
  private String failure = "true";

  @Test
  void the_chart_and_its_examples_have_the_version_of_the_programs() throws Exception {
    String version =
        matches("<version>(.*)</version>", Files.readString(Path.of("../pom.xml"))).getFirst();
    for (String file :
        List.of("Chart.yaml", "examples/reader.yaml", "../../docs/operate/kubernetes.md")) {
      assertThat(
              matches(
                  "(?:appVersion: |example/blockring:)(\\S+)",
                  Files.readString(CHART.resolve(file))))
          .as(file)
          .containsOnly(version);
    }
  }

  @Test
  void a_node_accepts_the_settings_with_tls() throws Exception {
    init("--disks /a:1GiB,/b:2GiB");
    run(0, "helm lint --strict" + EXAMPLE + FROM_INIT);
    // Helm reads the numbers of a file as floating-point numbers.
    NodeSettings node = settings("-f <(echo 'settings: {handoff: {rate: 2000000000}}')");
    assertThat(node.security().mtls().isOn()).isTrue();
    assertThat(node.store().budgetBytes(node.node())).isEqualTo(3L << 30);
    assertThat(HandoffRate.of(node)).isEqualTo(2_000_000_000L);
    assertThat(node.volumes()).containsOnlyKeys("models");
    assertThat(work.resolve(FOLDER, "reader").toFile().list())
        .containsOnly("ca.pem", "token", "secretAccessKey");
    assertThat(work.resolve("keys.yaml"))
        .content()
        .contains(
            "role: monitor, token: '" + Files.readString(work.resolve(FOLDER, "reader/token")))
        .contains(
            "secretAccessKey: '"
                + Files.readString(work.resolve(FOLDER, "reader/secretAccessKey"))
                + "'");
  }

  @Test
  void a_node_accepts_the_settings_with_tokens() throws Exception {
    init("--trusted-network");
    NodeSettings node = settings("--set 'gate.labels=null,settings.security.hostNames={proxy}'");
    assertThat(node.security().cluster().isOn()).isTrue();
    assertThat(node.security().hostNames()).containsExactly("proxy", "blockring.cache.svc");
    assertThat(work.resolve("node.yaml"))
        .content()
        .as("what 0.3 reads too")
        .doesNotContain("network:");
  }

  @Test
  void one_option_of_init_or_of_the_chart_adds_the_hub() throws Exception {
    init("--hub acme/*,datasets/acme/text");
    NodeSettings node = settings("");
    assertThat(node.volumes()).containsOnlyKeys("models", "hub");
    assertThat(node.volumes().values())
        .anyMatch(volume -> volume.origin().options().containsValue("acme/*,datasets/acme/text"));
    assertThat(run(0, TEMPLATE)).doesNotContain("7074");
    assertThat(run(0, TEMPLATE + "--set hub=acme/model"))
        .contains("{name: hub, port: 7074}", "{port: 7074}]", "repositories: acme/model");
  }

  @Test
  void mounts_is_the_old_name_of_volumes() throws Exception {
    init("--disks /nvme");
    String old = "--set settings.mounts.old.origin.url=s3://old";
    assertThat(settings(old + ",settings.volumes=null").volumes()).containsOnlyKeys("old");
    assertThat(run(1, TEMPLATE + FROM_INIT + old)).contains("both are set");
  }

  @Test
  void local_copies_is_the_old_name_of_the_file_cache() throws Exception {
    assumeInstalled("helm");
    String old = "mount.fileCache=null,mount.localCopies.path=/nvme,mount.localCopies.size=500GiB";
    assertThat(run(0, TEMPLATE + "--set " + old))
        .contains("--file-cache-size=500GiB")
        .isEqualTo(run(0, TEMPLATE));
  }

  @Test
  void only_a_second_mount_writes_and_the_host_group_does_not_reach_it() throws Exception {
    assumeInstalled("helm");
    assertThat(run(0, TEMPLATE)).doesNotContain("--writable", "writer.token", "staging");
    Map<String, String> containers = new HashMap<>();
    String values =
        "--set mount.writable.enabled=true,mount.hostGroup=7,mount.options={--mode=0440}";
    String rendered = run(0, TEMPLATE + values);
    for (Object document : new Yaml().loadAll(rendered)) {
      JsonNode object = new ObjectMapper().valueToTree(document);
      object
          .at("/spec/template/spec/containers")
          .forEach(one -> containers.put(one.path("name").asText(), one.toString()));
    }
    String group = "\"HOST_GROUP\",\"value\":\"%d\"";
    assertThat(containers.get("mount"))
        .contains(group.formatted(7), "--mode=0440", "--file-cache-dir")
        .doesNotContain("writ");
    assertThat(containers.get("writable-mount"))
        .contains(
            group.formatted(0),
            "/mnt/blockring/writable/files",
            "--writable",
            "--write-token-file",
            "--staging-dir=/var/lib/blockring-staging/blockring.cache.staging")
        .doesNotContain("--mode=0440", "file-cache");
    assertThat(containers.get("csi")).contains("--writable-mount=/mnt/blockring/writable/files");
  }

  @Test
  void a_new_mount_pod_starts_beside_the_old_one_unless_the_operator_deletes_pods()
      throws Exception {
    assumeInstalled("helm");
    assertThat(run(0, TEMPLATE + "--set mount.writable.enabled=true"))
        .contains("maxSurge: 10%, maxUnavailable: 0", "hostPID: true")
        .containsOnlyOnce("--handover-dir=/run/handover/mount")
        .containsOnlyOnce("--handover-dir=/run/handover/writable-mount");
    assertThat(run(0, TEMPLATE + "--set mount.updateStrategy=OnDelete")).doesNotContain("maxSurge");
  }

  @Test
  void wrong_values_are_refused_by_name() throws Exception {
    assumeInstalled("helm");
    assertThat(run(1, TEMPLATE + "--set mount.enable=true,stateDir=here"))
        .contains("enable", "stateDir");
    assertThat(run(1, TEMPLATE + "--set hostNetwork=true")).contains("networkPolicy.enabled");
    assertThat(run(1, TEMPLATE + "--set settings.node.id=a")).contains("settings.node.id is set");
  }

  @Test
  void kubeconform_accepts_all_objects_and_finds_a_planted_typo() throws Exception {
    assumeInstalled("kubeconform");
    assumeTrue(
        System.getenv("KUBERNETES_SCHEMAS") != null,
        "KUBERNETES_SCHEMAS names no folder of schemas; .ci/run sets it");
    init("--disks /nvme");
    String typo = "{apiVersion: v1, kind: Service, metadata: {name: planted}, spec: {prots: []}}";
    Files.writeString(
        work.resolve("all.yaml"),
        run(0, TEMPLATE + FROM_INIT + "--set mount.writable.enabled=true") + "\n---\n" + typo);
    // Kubernetes has no schema of a ServiceMonitor.
    String command =
        """
        kubeconform -n 1 -summary -skip ServiceMonitor \
          -schema-location "$KUBERNETES_SCHEMAS/{{.ResourceKind}}{{.KindSuffix}}.json" \
          "$WORK/all.yaml" examples/reader.yaml
        """;
    assertThat(run(1, command)).contains("planted is invalid", "Invalid: 1, Errors: 0, Skipped: 1");
  }

  @Test
  void a_node_drains_only_when_its_server_leaves() throws Exception {
    for (String stays :
        List.of("label gpu=true", "label gpu=true\ntaint node.kubernetes.io/unschedulable", "")) {
      assertThat(lifecycle("stop", "a.b", stays))
          .contains("keeps its blocks")
          .doesNotContain("node drain");
    }
    for (String leaves :
        List.of("label gpu=false", "label gpu=true\ntaint leaving", "label gpu=true\ndeleted")) {
      assertThat(lifecycle("stop", "a.b", leaves)).contains("node drain a-b ");
    }
  }

  @Test
  void a_node_drains_after_a_failed_call_and_when_its_server_is_gone_already() throws Exception {
    failure = "rm $WORK/once 2>/dev/null && exit 69";
    Files.createFile(work.resolve("once"));
    assertThat(lifecycle("stop", "a", "taint leaving")).contains("node drain a ");

    failure = "exit 66";
    assertThat(lifecycle("stop", "a", "")).contains("leaves (deleted)", "node drain a ");
  }

  @Test
  void a_plugin_without_its_socket_is_restarted() throws Exception {
    assumeInstalled("helm");
    assertThat(run(0, TEMPLATE + " --set csi.enabled=true --show-only templates/csi.yaml"))
        .containsPattern(
            "livenessProbe:\\s+exec:\\s+command: .test, -S, \\S+csi.blockring.io.sock");
  }

  @Test
  void a_start_ends_only_the_drain_of_an_earlier_pod() throws Exception {
    assertThat(lifecycle("serve", "a", "label zone=z")).doesNotContain("undrain");
    lifecycle("stop", "a", "deleted");
    assertThat(lifecycle("serve", "a", "label zone=z")).contains("node undrain a");
    assertThat(lifecycle("serve", "a", "label zone=z")).doesNotContain("undrain");
  }

  @Test
  void id_and_zone_come_from_the_server_and_a_restart_needs_no_api_server() throws Exception {
    String first = lifecycle("serve", "long.".repeat(20) + "a", "label ozone=x\nlabel zone=z");
    assertThat(first).containsPattern("--node.id=[a-z0-9-]{63} --node.zone=z\n");
    assertThat(lifecycle("serve", "long.".repeat(20) + "b", ""))
        .contains("--node.zone=z")
        .isNotEqualTo(first);
  }

  @Test
  void only_root_reaches_the_mount_on_a_server_unless_a_group_is_named() throws Exception {
    Path host = Files.createDirectory(work.resolve("host"));
    Files.setPosixFilePermissions(host, PosixFilePermissions.fromString("rwxr-xr-x"));

    assertThat(lifecycle("mount " + host.resolve("files"), "a", "label zone=z"))
        .contains("--allow-other");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(host)))
        .isEqualTo("rwx------");
    lifecycle("mount " + host.resolve("writable/files"), "a", "label zone=z");
    assertThat(
            PosixFilePermissions.toString(Files.getPosixFilePermissions(host.resolve("writable"))))
        .isEqualTo("rwx------");
    hostGroup = "$(id -g | sed s/^0$/1/)"; // Only root may choose a group that it is not in.
    lifecycle("mount " + host.resolve("files"), "a", "label zone=z");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(host)))
        .isEqualTo("rwxr-x---");
    assumeInstalled("helm");
    assertThat(run(0, TEMPLATE)).contains("{name: HOST_GROUP, value: \"0\"}");
  }

  /** Runs the script with a cachectl that echoes. Empty facts: the API server does not answer. */
  private String lifecycle(String verb, String server, String facts) throws Exception {
    return run(
        0,
        """
        export SERVER=%s FACTS='%s' STATE_DIR="$WORK" TMPDIR="$WORK" PATH="$WORK:$PATH"
        export ZONE_LABEL=zone SELECTOR=gpu=true DRAIN_TAINTS='other leaving' DRAIN_SECONDS=9
        export HOST_GROUP=%s
        echo 'if [ $1 = kubernetes-node ]; then %s; echo "${FACTS:?}"; else echo "$@"; fi' >"$WORK/cachectl"
        touch "$WORK/sleep"
        chmod +x "$WORK"/{cachectl,sleep}
        set -o pipefail
        bash lifecycle.sh %s | cat  # cat also waits for the script's background job
        """
            .formatted(server, facts, hostGroup, failure, verb));
  }

  private void init(String options) throws Exception {
    assumeInstalled("helm");
    Path key = SecretFile.create(work.resolve("key"), "id\nsecret\n");
    String line =
        "init --kubernetes cache --no-check --bucket s3://acme --bucket-key %s --dir %s %s"
            .formatted(key, work, options);
    PrintStream out = new PrintStream(OutputStream.nullOutputStream());
    Environment environment = new Environment(Map.of(), out, System.err, false, null, _ -> {});
    assertThat(Cachectl.run(environment, line.split(" "))).isZero();
  }

  /** Reads the rendered file and variables as a node does. The Secret must have the named files. */
  private NodeSettings settings(String options) throws Exception {
    Map<String, String> variables = new HashMap<>();
    String yaml = "";
    for (Object document : new Yaml().loadAll(run(0, TEMPLATE + FROM_INIT + options))) {
      JsonNode object = new ObjectMapper().valueToTree(document);
      yaml = object.at("/data/node.yaml").asText(yaml);
      for (JsonNode variable : object.at("/spec/template/spec/containers/0/env")) {
        variables.put(variable.path("name").asText(), variable.path("value").asText("10.0.0.1"));
      }
    }
    variables.remove("BLOCKRING_JAVA_OPTIONS"); // As the launcher does.
    assertThat(work.resolve(FOLDER, "etc").toFile().list())
        .containsAll(matches("/etc/blockring/(\\S+)", yaml));
    return Settings.read(
        List.of("--config=" + Files.writeString(work.resolve("node.yaml"), yaml)),
        variables,
        _ -> {});
  }

  private static List<String> matches(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(match -> match.group(1)).toList();
  }

  private void assumeInstalled(String program) throws Exception {
    assumeTrue(
        !run(0, "command -v " + program + " || true").isEmpty(), program + " is not on the PATH");
  }

  /** Returns standard output; of a command that shall fail, also standard error. */
  private String run(int status, String command) throws Exception {
    Path output = work.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-c", command)
            .directory(CHART.toFile())
            .redirectOutput(output.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .redirectErrorStream(status != 0);
    builder.environment().put("WORK", work.toString());
    Process process = builder.start();
    try {
      assertThat(process.waitFor(5, MINUTES)).as("%s ends", command).isTrue();
      assertThat(process.exitValue())
          .as("%s%n%s", command, Files.readString(output))
          .isEqualTo(status);
      return Files.readString(output);
    } finally {
      process.destroyForcibly();
    }
  }
}
