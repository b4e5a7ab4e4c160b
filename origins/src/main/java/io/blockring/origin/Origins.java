package io.blockring.origin;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.ServiceLoader;

/** Finds the provider of a URL, and opens origins with it. */
public final class Origins {
  /** All providers, in the order of their registration. */
  public static final List<OriginProvider> PROVIDERS =
      ServiceLoader.load(OriginProvider.class, Origins.class.getClassLoader()).stream()
          .map(ServiceLoader.Provider::get)
          .toList();

  private Origins() {}

  /** Returns the provider of a URL's scheme, or refuses the URL. */
  public static OriginProvider providerOf(String url) {
    for (OriginProvider provider : PROVIDERS) {
      if (url.startsWith(provider.urlForm().replaceFirst("(:/+).*", "$1"))) {
        return provider;
      }
    }
    List<String> forms = PROVIDERS.stream().map(OriginProvider::urlForm).toList();
    throw new IllegalArgumentException(
        "url: '" + url + "' is neither " + String.join(" nor ", forms));
  }

  /** See {@link OriginProvider#open}. */
  public static Origin open(OriginSettings settings, OriginCounters counters) {
    return settings.location().provider().open(settings, counters);
  }

  /** See {@link OriginProvider#openCopies}. */
  public static Copies openCopies(
      OriginSettings settings, OriginSettings source, OriginCounters counters) {
    return settings.location().provider().openCopies(settings, source, counters);
  }

  /** Returns the resource of this name of every provider that has one, as one YAML text. */
  public static String yaml(String resource) {
    StringBuilder all = new StringBuilder();
    for (OriginProvider provider : PROVIDERS) {
      try (InputStream in = provider.getClass().getResourceAsStream(resource)) {
        if (in != null) {
          all.append(new String(in.readAllBytes(), StandardCharsets.UTF_8)).append('\n');
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return all.toString();
  }
}
