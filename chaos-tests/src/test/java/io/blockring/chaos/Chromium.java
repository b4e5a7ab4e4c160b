package io.blockring.chaos;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.PlaywrightException;
import com.microsoft.playwright.options.ColorScheme;
import io.blockring.demo.Await;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/**
 * The system's Chromium, with a profile of its own. Notes what a page complains about and whom it
 * asks. For one thread.
 */
final class Chromium implements AutoCloseable {
  private static final List<String> NAMES =
      List.of("chromium", "chromium-browser", "google-chrome-stable", "google-chrome");

  /** This list replaces Playwright's own. */
  private static final List<String> DISABLED_FEATURES =
      List.of(
          // Each window would render an address bar that nobody sees, in a process of its own.
          "WebUIOmniboxPopup",
          "WebUIOmniboxAimPopup",
          "WebUIOmniboxFullPopup",
          "WebUIReloadButton",
          "InitialWebUI",
          "PreloadTopChromeWebUI",
          "SpareRendererForSitePerProcess",
          // Playwright disables these too.
          "AvoidUnnecessaryBeforeUnloadCheckSync",
          "BoundaryEventDispatchTracksNodeRemoval",
          "DestroyProfileOnBrowserClose",
          "DialMediaRouteProvider",
          "GlobalMediaControls",
          "HttpsUpgrades",
          "LensOverlay",
          "MediaRouter",
          "OptimizationHints",
          "PaintHolding",
          "Translate");

  /** Only the requests of a page should go over the network. */
  private static final List<String> FLAGS =
      List.of(
          "--headless",
          "--no-sandbox",
          "--disable-gpu",
          "--disable-quic",
          "--no-first-run",
          "--disable-background-networking",
          "--disable-component-update",
          "--disable-features=" + String.join(",", DISABLED_FEATURES),
          "--disable-sync");

  private static final double TIMEOUT_MILLIS = 60_000;

  private final Playwright playwright;
  private final Browser browser;
  private final ConcurrentLinkedQueue<String> complaints = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<String> requests = new ConcurrentLinkedQueue<>();

  Chromium(Path program) throws InterruptedException {
    playwright = startDriver();
    browser =
        playwright
            .chromium()
            .launch(
                new BrowserType.LaunchOptions()
                    .setExecutablePath(program)
                    .setHeadless(true)
                    .setArgs(FLAGS));
  }

  /** Another test's child can inherit the driver's file while it is unpacked (JDK-8068370). */
  private static Playwright startDriver() throws InterruptedException {
    Map<String, String> environment = Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1");
    List<Playwright> started = new ArrayList<>();
    Await.until(
        "the driver starts",
        Duration.ofMinutes(1),
        () -> {
          try {
            started.add(Playwright.create(new Playwright.CreateOptions().setEnv(environment)));
            return null;
          } catch (PlaywrightException e) {
            if (!String.valueOf(e.getCause()).contains("Text file busy")) {
              throw e;
            }
            return "its file is busy";
          }
        });
    return started.getFirst();
  }

  /** Where it is on this machine. */
  static Optional<Path> program() {
    return Stream.of(String.valueOf(System.getenv("PATH")).split(File.pathSeparator, -1))
        .flatMap(folder -> NAMES.stream().map(name -> Path.of(folder, name)))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /** An empty page of this size in a session of its own. */
  Page page(int width, int height, ColorScheme scheme) {
    BrowserContext context =
        browser.newContext(
            new Browser.NewContextOptions().setViewportSize(width, height).setColorScheme(scheme));
    context.setDefaultTimeout(TIMEOUT_MILLIS);
    Page page = context.newPage();
    page.onConsoleMessage(message -> {
      if (message.type().equals("error") || message.type().equals("warning")) {
        complaints.add(message.type() + ": " + message.text());
      }
    });
    page.onPageError(error -> complaints.add("not caught: " + error));
    page.onRequest(request -> requests.add(request.url()));
    return page;
  }

  /** Errors and warnings in the consoles of all pages since the last call. */
  List<String> takeComplaints() {
    return taken(complaints);
  }

  /** What all pages asked for since the last call. */
  List<String> takeRequests() {
    return taken(requests);
  }

  private static List<String> taken(ConcurrentLinkedQueue<String> queue) {
    List<String> taken = new ArrayList<>();
    for (String one = queue.poll(); one != null; one = queue.poll()) {
      taken.add(one);
    }
    return taken;
  }

  @Override
  public void close() {
    browser.close();
    playwright.close();
  }
}
