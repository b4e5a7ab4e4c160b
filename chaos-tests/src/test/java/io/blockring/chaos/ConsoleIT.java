package io.blockring.chaos;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.ColorScheme;
import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Address;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Login;
import io.blockring.cachectl.admin.Request;
import io.blockring.demo.Await;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
import io.blockring.demo.SampleFiles;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** The console of any node shows the whole cluster and changes it, in a real browser. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Order(2)
class ConsoleIT {
  private static final Duration WITHIN = Duration.ofMinutes(3);
  private static final int AFTER_READS = Order.DEFAULT + 1;
  private static final Path PICTURES = Path.of("target/console");
  private static final SampleFiles SAMPLES =
      new SampleFiles(Seed.of("ConsoleIT").value(), SampleFiles.SMALL);

  private static Stage stage;
  private static Chromium browser;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    Optional<Path> program = Chromium.program();
    Assumptions.assumeTrue(
        program.isPresent(), "no Chromium on PATH: the console was not opened in a browser");
    stage =
        Stage.open(
            directory,
            SAMPLES.all(),
            plan -> plan.withVolume("mirrored", DashboardsIT.mirror(plan)),
            1,
            2,
            3);
    browser = new Chromium(program.get());
  }

  @AfterAll
  static void stop() throws IOException {
    if (browser != null) {
      browser.close();
    }
    if (stage != null) {
      stage.close();
    }
  }

  private static Page open(int node, String view) {
    Page page = browser.page(1440, 960, ColorScheme.LIGHT);
    show(page, node, view);
    return page;
  }

  private static void show(Page page, int node, String view) {
    page.navigate(stage.node(node).adminEndpoint() + "/ui/#/" + view);
    page.locator("#live[data-state=live]").waitFor();
  }

  private static void picture(Page page, String name) {
    page.screenshot(
        new Page.ScreenshotOptions().setPath(PICTURES.resolve(name + ".png")).setFullPage(true));
  }

  private static void awaitText(Locator place, String wanted) throws InterruptedException {
    awaitText(place, wanted, text -> text.contains(wanted));
  }

  private static void awaitText(
      Locator place, String wanted, java.util.function.Predicate<String> holds)
      throws InterruptedException {
    Await.until(
        place + " shows " + wanted,
        WITHIN,
        () -> {
          List<String> texts = place.allTextContents();
          return texts.stream().anyMatch(holds) ? null : "it shows " + texts;
        });
  }

  private static Locator node(Page page, int number) {
    return page.locator("tr[data-node=node-" + number + "]");
  }

  /** Presses a button of the view with the keyboard. */
  private static void press(Page page, String label) {
    page.locator("main button:text-is('" + label + "'):enabled").press("Enter");
  }

  private static void confirm(Page page) {
    page.locator("dialog button[type=submit]:enabled").press("Enter");
    page.waitForCondition(() -> page.locator("dialog").count() == 0);
  }

  private static Json nodeAsSeenBy(int observer, String id) throws CommandFailure {
    Address address =
        new Address("127.0.0.1", stage.node(observer).ports().admin(), /* isTls= */ false);
    AdminClient client = new AdminClient(List.of(address), Duration.ofSeconds(60), Login.NONE);
    for (Json node : client.ask(Request.get("nodes")).objects("nodes")) {
      if (node.text("id").equals(id)) {
        return node;
      }
    }
    throw new AssertionError("node-" + observer + " knows no " + id);
  }

  private static void read(LocalNode node, SampleFile file)
      throws IOException, InterruptedException {
    try (HttpClient http = HttpClient.newHttpClient()) {
      URI url = URI.create(node.s3Endpoint() + "/" + Stage.VOLUME + "/" + file.path());
      HttpResponse<byte[]> response =
          http.send(
              HttpRequest.newBuilder(url).timeout(WITHIN).build(),
              HttpResponse.BodyHandlers.ofByteArray());
      assertThat(response.statusCode()).isEqualTo(200);
      assertThat(response.body()).hasSize((int) file.size());
    }
  }

  private static SampleFile largest() {
    return SAMPLES.all().stream()
        .max(java.util.Comparator.comparingLong(SampleFile::size))
        .orElseThrow();
  }

  /** Only what a test says is its doing may be in a browser's console. */
  @AfterEach
  void nothing_is_complained_about_and_nobody_else_is_asked() {
    assertThat(browser.takeComplaints()).as("consoles of the browser").isEmpty();
    List<String> ours =
        stage.nodes().stream().map(node -> node.adminEndpoint().toString()).toList();
    assertThat(browser.takeRequests())
        .as("requests")
        .isNotEmpty()
        .allSatisfy(url -> assertThat(ours).anyMatch(url::startsWith));
  }

  @Test
  void the_hit_rate_of_the_cluster_moves_whichever_node_reads() throws Exception {
    Page page = open(1, "overview");
    awaitText(page.locator("#node-count"), "3 of 3");
    SampleFile file = largest();
    read(stage.node(2), file);
    awaitText(page.locator("#hit-rate"), "a low rate", text -> percent(text) < 50);
    for (int i = 0; i < 5; i++) {
      read(stage.node(3), file);
      read(stage.node(2), file);
    }
    awaitText(page.locator("#hit-rate"), "a high rate", text -> percent(text) > 80);
    assertThat(page.locator(".chart .area.tier-peer").getAttribute("d")).contains("L");
    awaitText(page.locator("#failed-reads"), "a count", text -> text.matches("\\d+"));
    awaitText(page.locator("#name-waits"), "a count", text -> text.matches("\\d+"));
    Await.until(
        "the reader is named",
        WITHIN,
        () -> {
          String readers = requireNonNull(page.locator("#readers").textContent());
          if (readers.contains("/models/" + file.path())) {
            return null;
          }
          read(stage.node(2), file);
          return readers;
        });
    picture(page, "overview");
    page.context().close();
  }

  private static double percent(String text) {
    return text.matches("[0-9.]+ %") ? Double.parseDouble(text.replace(" %", "")) : Double.NaN;
  }

  @Test
  void a_weight_is_changed_in_a_dialog_and_the_ring_of_another_node_follows() throws Exception {
    Page page = open(1, "nodes");
    for (int number = 1; number <= 3; number++) {
      awaitText(node(page, number).locator(".pill"), "alive");
    }
    awaitText(node(page, 2).locator("td[data-label=Fill]"), "of 1.9"); // 2 GiB less the index.
    awaitText(
        node(page, 2).locator("td[data-label=Version]"),
        Stage.status(stage.node(2)).text("version"));
    String ringBefore = Stage.status(stage.node(2)).text("ringFingerprint");

    node(page, 1).getByText("node-1").press("Enter");
    press(page, "Weight…");
    assertThat(page.locator("#weight").inputValue()).isEqualTo("1");
    page.locator("#weight").fill("5");
    awaitText(
        page.locator(".preview dd"), "about a half", text -> text.matches(".* → (49|50)\\.\\d %"));
    picture(page, "weight");
    page.locator("dialog button[type=submit]").click();
    awaitText(page.locator("#toast"), "node-1 has weight 5 now");

    Await.until(
        "node-2 has the new weight of node-1",
        WITHIN,
        () -> {
          try {
            Json seen = nodeAsSeenBy(2, "node-1");
            return seen.number("weight") == 5 ? null : "it has " + seen.number("weight");
          } catch (CommandFailure e) {
            return String.valueOf(e.getMessage());
          }
        });
    assertThat(Stage.status(stage.node(2)).text("ringFingerprint")).isNotEqualTo(ringBefore);
    show(page, 1, "nodes");
    // Shares are weights within the ring's tolerance.
    awaitText(
        node(page, 1).locator("td[data-label=Owns]"),
        "about a half",
        text -> percent(text) > 49 && percent(text) < 51);
    picture(page, "nodes");
    page.context().close();
  }

  @Test
  void what_the_node_refuses_is_shown_in_its_own_words() throws Exception {
    Page page = open(2, "node/node-1");
    press(page, "Weight…");
    // As if the field's own limit were not there.
    page.evaluate("document.querySelector('#weight').removeAttribute('max')");
    page.locator("#weight").fill("1000001");
    awaitText(page.locator("dialog .problem"), "0 to 1000000");
    assertThat(page.locator("dialog button[type=submit]").isDisabled()).isTrue();
    page.keyboard().press("Escape");
    page.waitForCondition(() -> page.locator("dialog").count() == 0);
    // The browser itself notes every answer of 400.
    assertThat(browser.takeComplaints()).singleElement().asString().contains("400");

    press(page, "Maintenance…");
    confirm(page);
    awaitText(page.locator(".conditions"), "maintenance");
    press(page, "Maintenance…");
    page.locator("dialog select").selectOption("0");
    confirm(page);
    awaitText(page.locator(".conditions"), "alive");
    page.context().close();
  }

  @Test
  void a_directory_is_browsed_warmed_up_and_seen_to_be_complete_from_two_nodes() throws Exception {
    Page page = open(2, "browse/");
    page.getByText("models/", new Page.GetByTextOptions().setExact(true)).click();
    page.getByText("sd/", new Page.GetByTextOptions().setExact(true)).click();
    page.locator("tr[data-path]").first().waitFor();
    page.getByText("models", new Page.GetByTextOptions().setExact(true)).click();
    page.getByText("sd/", new Page.GetByTextOptions().setExact(true)).click();
    awaitText(page.locator("tr[data-path$='/vae/'] .meter-text"), "≈ 0 %");
    page.getByText("vae/", new Page.GetByTextOptions().setExact(true)).click();
    Locator file = page.locator("tr[data-path$='.safetensors']");
    awaitText(file.locator(".meter-text"), "0 %", "0 %"::equals);
    press(page, "Warm up this directory…");
    confirm(page);
    awaitText(page.locator(".warmup .pill"), "complete");
    awaitText(page.locator(".warmup .meter-text"), "100.0 %");
    awaitText(file.locator(".meter-text"), "100 %", text -> text.equals("100 %"));
    awaitText(page.locator("#directory .meter-text"), "≈ 100 %");
    picture(page, "browse");

    Page other = open(3, "warmups");
    awaitText(other.locator(".warmup .sub"), "on node-");
    awaitText(other.locator(".warmup .pill"), "complete");
    other.context().close();

    assertThat(CachectlRun.at(stage.node(2), "evict", "/models/sd/vae").code()).isZero();
    show(page, 2, "warmups");
    press(page, "Run again");
    Await.until(
        "the second run has brought the directory back",
        WITHIN,
        () -> {
          String answer = ask(page, "residency?path=/models/sd/vae");
          return new ObjectMapper().readTree(answer).path("residentPercent").asInt() == 100
              ? null
              : answer;
        });
    page.context().close();
  }

  private static String ask(Page page, String document) {
    return page.request().get(stage.node(1).adminEndpoint() + "/api/v1/" + document).text();
  }

  @Test
  @Order(AFTER_READS)
  void a_typo_leaves_no_card_and_repeats_share_one_that_removes_them_all() throws Exception {
    Page page = open(1, "warmups");
    press(page, "Start a warm-up…");
    page.locator("[name=path]").fill("/models/s"); // Names begin so, but nothing is below it.
    awaitText(page.locator(".preview"), "Nothing is at or below /models/s.");
    assertThat(page.locator("dialog button[type=submit]").isDisabled()).isTrue();
    page.keyboard().press("Escape");

    CachectlRun.at(stage.node(1), "warmup", "--wait", "--name", "typo", "/models/s");
    CachectlRun.at(stage.node(1), "warmup", "--wait", "/models/sd/text_encoder");
    CachectlRun.at(stage.node(1), "warmup", "--wait", "/models/sd/text_encoder/");
    Locator card = page.locator(".warmup:has-text('text_encoder')");
    awaitText(card, "2 runs");
    assertThat(card.count()).isOne();
    assertThat(page.locator("[data-warmup=typo]").count()).isZero();
    card.locator("button:text-is('Remove…')").press("Enter");
    confirm(page);
    page.waitForCondition(() -> card.count() == 0);
    page.context().close();
  }

  @Test
  @Order(AFTER_READS)
  void the_removal_of_a_pin_for_an_hour_leaves_the_permanent_one() throws Exception {
    String path = "/models/sd/tokenizer";
    CachectlRun.at(stage.node(1), "warmup", "--wait", "--pin", path);
    CachectlRun.at(stage.node(1), "warmup", "--wait", "--pin", "--ttl=1h", path);
    Page page = open(1, "warmups");
    Locator cards = page.locator(".warmup:has-text('" + path + "')");
    page.waitForCondition(() -> cards.count() == 2);

    Locator brief = page.locator(".warmup:has-text('pinned · for 1 h')");
    brief.locator("button:text-is('Remove…')").press("Enter");
    confirm(page);
    page.waitForCondition(() -> brief.count() == 0);
    assertThat(cards.textContent()).contains("pinned");
    page.context().close();
  }

  @Test
  void a_directory_shows_its_known_names_while_the_bucket_does_not_answer() throws Exception {
    Page page = browser.page(1000, 800, ColorScheme.LIGHT);
    String error = "{\"error\": {\"message\": \"the bucket is unreachable\"}}";
    page.route(
        url -> url.contains("/api/v1/list?") && !url.contains("from=index"),
        route -> route.fulfill(new Route.FulfillOptions().setStatus(503).setBody(error)));

    show(page, 1, "browse/models/sd/");
    page.locator("tr[data-path$='/vae/']").waitFor();
    awaitText(page.locator("main .problem"), "the bucket is unreachable");
    closeRouted(page);
    assertThat(browser.takeComplaints()).allMatch(complaint -> complaint.contains("503"));
  }

  @Test
  @Order(AFTER_READS)
  void figures_are_partial_when_a_node_has_started_after_a_read_whatever_the_browsers_clock()
      throws Exception {
    Page page = browser.page(1000, 800, ColorScheme.LIGHT);
    page.clock().setSystemTime(System.currentTimeMillis() - Duration.ofHours(1).toMillis());
    ObjectMapper json = new ObjectMapper();
    // A busy node can miss the second that it has for its answer.
    Await.until(
        "node-2 says how long it has run",
        WITHIN,
        () -> {
          String seen = ask(page, "nodes");
          return json.readTree(seen).at("/nodes/1/uptimeMillis").asLong() > 0 ? null : seen;
        });
    ObjectNode nodes = (ObjectNode) json.readTree(ask(page, "nodes"));
    for (JsonNode node : nodes.path("nodes")) {
      boolean isNew = node.path("id").asText().equals("node-2");
      ((ObjectNode) node).put("uptimeMillis", isNew ? 1 : Duration.ofDays(1).toMillis());
    }
    Route.FulfillOptions answer = new Route.FulfillOptions().setBody(nodes.toString());
    page.route("**/api/v1/nodes", route -> route.fulfill(answer));
    read(
        stage.node(1),
        SAMPLES.all().stream()
            .filter(file -> file.path().endsWith("model_index.json"))
            .findFirst()
            .orElseThrow());

    show(page, 1, "overview");
    awaitText(page.locator(".partial"), "nothing from before the start of node-2");
    closeRouted(page);
  }

  @Test
  @Order(AFTER_READS)
  void shows_mirrors_and_the_diagnosis() throws Exception {
    Page page = open(1, "diagnose");
    press(page, "Run the doctor");
    awaitText(page.locator("#doctor"), "of 3 nodes examined");
    page.locator("input[aria-label=Path]").fill(" /models/" + largest().path() + " ");
    Await.until(
        "the read is explained",
        WITHIN,
        () -> {
          read(stage.node(2), largest());
          press(page, "Explain");
          String answer = requireNonNull(page.locator("#why:has(h3)").textContent());
          return answer.startsWith("No reads") ? answer : null;
        });
    picture(page, "diagnose");
    show(page, 1, "mirrors");
    awaitText(page.locator("[data-mirror=mirrored]"), "/sd → s3://acme-models/copies");
    page.context().close();
  }

  @Test
  @Order(AFTER_READS + 1)
  @Tag("long")
  void a_node_is_taken_out_and_put_back_with_the_keyboard() throws Exception {
    Page page = open(1, "node/node-2");
    awaitText(page.locator("tr[data-disk]"), "of 2.00 GiB");
    press(page, "Drain…");
    awaitText(page.locator(".preview"), "→ 0.0 %");
    assertThat(nodeAsSeenBy(1, "node-2").flag("draining")).as("before the confirmation").isFalse();
    confirm(page);
    awaitText(page.locator("#handoff .pill"), "safe to stop");
    awaitText(page.locator("button:focus"), "Undrain…");
    press(page, "Undrain…");
    confirm(page);
    assertThat(nodeAsSeenBy(1, "node-2").flag("draining")).isFalse();

    press(page, "Isolate…");
    page.keyboard().insertText("new firmware");
    confirm(page);
    awaitText(page.locator(".conditions"), "isolated new firmware");
    press(page, "Readmit…");
    confirm(page);
    assertThat(nodeAsSeenBy(1, "node-2").flag("isolated")).isFalse();
    page.context().close();
  }

  /** The browser gets 200 copies of a real node. One of them is alive, and has not answered. */
  @Test
  void a_silent_node_among_200_comes_first_and_is_not_counted() throws Exception {
    Page page = browser.page(390, 800, ColorScheme.LIGHT);
    ObjectMapper json = new ObjectMapper();
    ObjectNode real = (ObjectNode) json.readTree(ask(page, "nodes")).at("/nodes/0");
    real.put("askedLast", "").withObjectProperty("stats");
    ArrayNode nodes = json.createArrayNode();
    for (int i = 0; i < 200; i++) {
      nodes.add(real.deepCopy().put("id", "gpu-" + i).put("version", i < 20 ? "2.1" : "2.0"));
    }
    ((ObjectNode) nodes.get(150)).put("version", "").putNull("stats");
    Route.FulfillOptions answer = new Route.FulfillOptions().setBody("{\"nodes\": " + nodes + "}");
    page.route("**/api/v1/nodes", route -> route.fulfill(answer));

    show(page, 1, "overview");
    awaitText(page.locator("#node-count"), "199 of 200");
    assertThat(page.locator("#health").textContent()).isNotEqualTo("healthy");
    show(page, 1, "nodes");
    awaitText(
        page.locator("#node-summary"), "199 of 200 answer · 2.0 on 179 nodes, 2.1 on 20 nodes");
    assertThat(page.locator("tr[data-node]").first().textContent()).startsWith("gpu-150no answer");
    page.locator("input[type=search]").fill("2.1");
    assertThat(page.locator("tr[data-node]").count()).isEqualTo(20);
    closeRouted(page);
  }

  @Test
  void an_outage_of_several_volumes_is_one_row_with_a_next_step() throws Exception {
    Page page = browser.page(1000, 800, ColorScheme.LIGHT);
    ObjectNode status = (ObjectNode) new ObjectMapper().readTree(ask(page, "status"));
    ArrayNode problems = status.put("cluster", "blockring").putArray("problems");
    for (String volume : List.of("models", "data", "mirrored")) {
      problems
          .addObject()
          .put("code", volume.equals("mirrored") ? "own_bucket_down" : "bucket_unreachable")
          .put("subject", volume)
          .put("message", "Connection refused")
          .putArray("nodes");
    }
    Route.FulfillOptions answer = new Route.FulfillOptions().setBody(status.toString());
    Route.FulfillOptions restarted =
        new Route.FulfillOptions().setBody("{\"stepMillis\": 5000, \"points\": []}");
    page.route("**/api/v1/status", route -> route.fulfill(answer));
    page.route("**/api/v1/history*", route -> route.fulfill(restarted));

    show(page, 1, "overview");
    awaitText(page.locator(".cause"), "The bucket does not answer");
    assertThat(page.locator(".cause").innerText()).contains("Check the").doesNotContain("refused");
    assertThat(page.locator(".problem-subject").count()).isEqualTo(3);
    assertThat(page.locator(".brand").innerText().strip()).isEqualTo("Blockring");
    awaitText(page.locator(".chart-empty"), "No read is on record since");
    awaitText(page.locator(".chart text"), "B/s");
    assertThat(page.locator(".chart text:has-text('B/s')").allTextContents())
        .doesNotHaveDuplicates();
    String more = (String) requireNonNull(page.locator(".cause p a").evaluate("link => link.href"));
    assertThat(page.request().get(more).text()).contains("staleIfError");
    closeRouted(page);
  }

  /** Playwright fails if a routed poll arrives while the page closes. */
  private static void closeRouted(Page page) {
    page.navigate("about:blank");
    page.unrouteAll();
    page.context().close();
  }

  @Test
  @Tag("long")
  void fits_a_telephone_and_a_wide_screen_in_the_dark_as_well() {
    for (int width : List.of(390, 1000, 1600)) {
      Page page = browser.page(width, 900, ColorScheme.DARK);
      for (String view :
          List.of(
              "overview", "nodes", "node/node-1", "browse/models/sd/unet/", "warmups", "mirrors")) {
        show(page, 1, view);
        page.locator("main .card:visible").first().waitFor();
        page.waitForCondition(() -> page.locator("[aria-busy]").count() == 0);
        int wide = (Integer) requireNonNull(page.evaluate("document.documentElement.scrollWidth"));
        assertThat(wide).as(view + " at " + width).isLessThanOrEqualTo(width);
      }
      page.context().close();
    }
  }

  @Test
  void a_node_that_wants_a_token_gets_one_from_the_form() throws Exception {
    Page page = browser.page(1000, 800, ColorScheme.LIGHT);
    page.route(
        "**/api/v1/**",
        route -> {
          if ("Bearer right".equals(route.request().headers().get("authorization"))) {
            route.resume();
          } else {
            route.fulfill(
                new Route.FulfillOptions().setStatus(401).setBody("{\"error\":{\"code\":\"x\"}}"));
          }
        });
    page.navigate(stage.node(1).adminEndpoint() + "/ui/");
    page.locator("#token").fill("wrong");
    page.keyboard().press("Enter");
    awaitText(page.locator("dialog .problem"), "The token was refused.");
    picture(page, "token");
    page.locator("#token").fill("right");
    page.keyboard().press("Enter");
    awaitText(page.locator("#node-count"), "3 of 3");
    page.reload();
    awaitText(page.locator("#node-count"), "3 of 3");

    page.evaluate("sessionStorage.setItem('blockring-token', 'revoked')");
    awaitText(page.locator("#health"), "unknown");
    String form = page.locator("dialog").getAttribute("aria-labelledby");
    page.evaluate("document.querySelector('dialog').close()"); // As a repeated Escape does.
    page.locator("dialog:not([aria-labelledby=" + form + "]) #token").fill("right");
    page.keyboard().press("Enter");
    page.locator("#live[data-state=live]").waitFor();
    closeRouted(page);
    assertThat(browser.takeComplaints()).allMatch(complaint -> complaint.contains("401"));
  }

  @Test
  @Order(Integer.MAX_VALUE)
  @Tag("long")
  void a_killed_node_is_away_and_the_others_consoles_go_on() throws Exception {
    Page ofTheDead = open(3, "overview");
    Page page = open(1, "nodes");
    stage.node(3).kill();
    awaitText(node(page, 3).locator(".pill"), "away", "away"::equals);
    // Not only degraded: a read that the kill broke off counts for a minute.
    awaitText(page.locator("#health"), "not healthy", text -> !text.equals("healthy"));
    awaitText(ofTheDead.locator("#banner-text"), "No stats from this node");
    picture(ofTheDead, "unreachable");

    show(page, 2, "overview");
    awaitText(page.locator(".problem-subject"), "node-3");
    awaitText(page.locator(".partial"), "Partial: without node-3");
    picture(page, "away");
    // The dead node's page says in its console that nobody answers.
    assertThat(browser.takeComplaints()).allMatch(text -> text.contains("net::ERR_"));
    ofTheDead.context().close();

    show(page, 2, "node/node-1");
    press(page, "Drain…");
    awaitText(page.locator(".preview .problem"), "a node that is down: node-3");
    page.keyboard().press("Escape");

    show(page, 2, "node/node-3");
    press(page, "Remove…");
    awaitText(page.locator(".preview"), "Read from buckets again");
    confirm(page);
    awaitText(page.locator("#node-summary"), "2 of 2 answer");

    assertThat(stage.node(2).terminate(Duration.ofSeconds(60)))
        .as("exit status after SIGTERM, with a console open")
        .isZero();
    awaitText(page.locator("#banner-text"), "No stats from this node");
    page.context().close(); // An open page would go on complaining.
    // The removed node's page may have asked for its disks once more.
    assertThat(browser.takeComplaints())
        .allMatch(text -> text.contains("net::ERR_") || text.contains("404"));
  }
}
