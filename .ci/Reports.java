import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;

/**
 * Sums up the test reports of one build: how many tests ran, which were skipped, why, and what lets
 * them run. {@code ./mvnw verify} calls it with the root folder and the second of its start.
 */
final class Reports {
  /** The first pattern that is found in a test's reason names the remedy. */
  private static final String[][] REMEDIES = {
    {"Toxiproxy", "Install Go, or set TOXIPROXY_SERVER to the program."},
    {"test-emulators|docs/", "Do what the reason says."},
    {"cgroup v1|Linux 6|kernel|epoll|only Linux", "Run on a Linux whose kernel has that."},
    {"root|no right|/dev/fuse|loop device|slow here", "Run as root, with FUSE and loop devices."},
    {"in memory", "Put the temporary folder on a disk."},
    {"loopback|does not answer", "Connect the machine to a network."},
    {"(?i)chromium", "sudo apt install chromium"},
    {"prometheus", "sudo apt install prometheus"},
    {"(?i)haproxy", "sudo apt install haproxy"},
    {"setpriv", "sudo apt install util-linux"},
    {"curl", "sudo apt install curl"},
    {"python|boto3|aws", "pip install boto3 awscli safetensors numpy"},
    {"TRANSFORMERS_VENV", "Run .ci/run, which installs it with pip."},
    {"CSI_SANITY", "Install Go and run .ci/run, which builds it."},
    {"helm|kubeconform|KUBERNETES_SCHEMAS", "Install Helm and Go, and run .ci/run."},
  };

  private final Map<String, List<String>> skippedByReason = new TreeMap<>();
  private int run;
  private int failed;
  private int skipped;

  public static void main(String[] arguments) throws Exception {
    Reports reports = new Reports();
    for (Path file : reportFiles(Path.of(arguments[0]), Long.parseLong(arguments[1]) * 1000)) {
      reports.add(file);
    }
    reports.print();
  }

  /** Older files are the reports of earlier builds. */
  private static List<Path> reportFiles(Path root, long startMillis) {
    List<Path> reports = new ArrayList<>();
    for (File module : root.toFile().listFiles()) {
      for (String plugin : List.of("surefire", "failsafe")) {
        File[] files = new File(module, "target/" + plugin + "-reports").listFiles();
        for (File file : files == null ? new File[0] : files) {
          if (file.getName().matches("TEST-.*\\.xml") && file.lastModified() >= startMillis) {
            reports.add(file.toPath());
          }
        }
      }
    }
    return reports.stream().sorted().toList();
  }

  private void add(Path file) throws Exception {
    NodeList cases =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(file.toFile())
            .getElementsByTagName("testcase");
    for (int i = 0; i < cases.getLength(); i++) {
      add((Element) cases.item(i));
    }
  }

  private void add(Element test) {
    run++;
    if (has(test, "failure") || has(test, "error")) {
      failed++;
    }
    if (has(test, "skipped")) {
      skipped++;
      String type = test.getAttribute("classname").replaceFirst(".*\\.", "");
      String reason = reason((Element) test.getElementsByTagName("skipped").item(0));
      skippedByReason
          .computeIfAbsent(reason, _ -> new ArrayList<>())
          .add((type + " " + test.getAttribute("name")).strip());
    }
  }

  /** The message, or the first line of the exception that carries it. */
  private static String reason(Element skip) {
    String text = skip.getAttribute("message") + skip.getTextContent().strip();
    String reason =
        text.lines()
            .findFirst()
            .orElse("")
            .replaceFirst("^(\\S+Exception: )?(Assumption failed: )?", "");
    return reason.isBlank() ? "no reason given" : reason;
  }

  private void print() {
    System.out.printf(
        "%n%d tests: %d passed, %d failed, %d skipped.%n",
        run, run - failed - skipped, failed, skipped);
    skippedByReason.forEach((reason, tests) -> {
      System.out.printf("%nSkipped: %s%n", reason);
      tests.forEach(test -> System.out.println("    " + test));
      System.out.println("  To run these: " + remedy(reason));
    });
  }

  private static String remedy(String reason) {
    return Stream.of(REMEDIES)
        .filter(row -> Pattern.compile(row[0]).matcher(reason).find())
        .map(row -> row[1])
        .findFirst()
        .orElse("Get what the reason names. .ci/run installs most tools.");
  }

  private static boolean has(Element test, String tag) {
    return test.getElementsByTagName(tag).getLength() > 0;
  }
}
