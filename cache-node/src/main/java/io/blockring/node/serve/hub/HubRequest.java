package io.blockring.node.serve.hub;

import static io.blockring.origin.hub.Repository.MAX_PATH_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.client.peer.HttpHead;
import io.blockring.origin.hub.Repository;
import io.blockring.origin.remote.Http;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a client of the Hub asks for.
 *
 * @param verb the part of the address that follows the repository, such as {@code resolve} or
 *     {@code tree}; {@code revision} when there is none
 * @param revision decoded; {@code main} when the address names none
 * @param path decoded; empty when the address names none
 * @param query as it was sent
 */
record HubRequest(
    HttpHead headers,
    Repository repository,
    String verb,
    String revision,
    String path,
    String query) {
  /** An old repository has a name without an organization, as in {@code gpt2/refs}. */
  private static final String ID = "(?<id>[^/]+(?:/(?!(?:refs|auth-check)$)[^/]+)?)";

  private static final String REST = "/(?<revision>[^/]+)(?:/(?<path>.*))?";
  private static final List<Pattern> FORMS =
      Stream.of(
              "/api/(?:(?<data>datasets)|models)/"
                  + ID
                  + "(?:/(?<bare>refs|auth-check)|/(?<verb>revision|commits|tree|paths-info|xet-read-token|xet|xorb)"
                  + REST
                  + ")?",
              "/(?!api/)(?<data>datasets/)?" + ID + "(?<bare>){0}/(?<verb>resolve)" + REST)
          .map(Pattern::compile)
          .toList();

  private static final int MAX_TARGET_CHARACTERS = 4_096;
  private static final Pattern BEARER = Pattern.compile("(?i:Bearer) +([!-~]{1,4096})");

  static HubRequest parse(HttpHead.RequestLine line, HttpHead headers) throws HubException {
    if (line.target().length() > MAX_TARGET_CHARACTERS) {
      throw new HubException(
          414, "an address has at most " + MAX_TARGET_CHARACTERS + " characters");
    }
    String[] target = line.target().split("\\?", 2);
    Stream<Matcher> forms = FORMS.stream().map(one -> one.matcher(target[0]));
    Matcher form = forms.filter(Matcher::matches).findFirst().orElse(null);
    String verb = form == null ? "" : group(form, "verb", group(form, "bare", "revision"));
    if (!Set.of("GET", "HEAD").contains(line.method()) && !verb.equals("paths-info")) {
      throw new HubException(
          405, "this endpoint only reads; send " + line.method() + " to the Hub itself");
    }
    if (form == null) {
      throw new HubException(404, "this endpoint serves models and data sets, not " + target[0]);
    }
    Repository repository = Repository.of(form.group("data") != null, form.group("id"));
    if (repository == null) {
      throw HubException.notAllowed(form.group("id"));
    }
    return new HubRequest(
        headers,
        repository,
        verb,
        name(group(form, "revision", "main")),
        name(group(form, "path", "")),
        target.length == 2 ? target[1] : "");
  }

  private static String group(Matcher form, String name, String otherwise) {
    return Objects.requireNonNullElse(form.group(name), otherwise);
  }

  /** A key has room for the repository and the commit beside such a name. */
  static String name(String encoded) throws HubException {
    String name = decode(encoded.replace("+", "%2B"));
    if (name.getBytes(UTF_8).length > MAX_PATH_BYTES) {
      throw new HubException(400, "a path or a revision has at most " + MAX_PATH_BYTES + " bytes");
    }
    return name;
  }

  private static String decode(String encoded) throws HubException {
    try {
      return URLDecoder.decode(encoded, UTF_8);
    } catch (IllegalArgumentException e) {
      throw new HubException(400, "'" + encoded + "' has a % without two hex digits");
    }
  }

  /** Returns the values of a name in a query or a form. */
  static List<String> values(String form, String name) throws HubException {
    List<String> values = new ArrayList<>();
    for (String pair : form.split("&")) {
      if (pair.startsWith(name + "=")) {
        values.add(decode(pair.substring(name.length() + 1)));
      }
    }
    return values;
  }

  /** Returns a parameter of the query; empty when it is missing. */
  String parameter(String name) throws HubException {
    return values(query, name).stream().findFirst().orElse("");
  }

  /** Returns these parameters as a query for the Hub, with its question mark unless it is empty. */
  String only(String... names) throws HubException {
    StringJoiner kept = new StringJoiner("&", "?", "").setEmptyValue("");
    for (String name : names) {
      for (String value : values(query.replace("%5B%5D=", "[]="), name)) {
        kept.add(Http.encode(name) + "=" + Http.encode(value));
      }
    }
    return kept.toString();
  }

  boolean flag(String name) throws HubException {
    return Set.of("true", "1").contains(parameter(name).toLowerCase(Locale.ROOT));
  }

  /** Returns the reader's token of the Hub; empty when it sent none. */
  String token() {
    return token(headers);
  }

  static String token(HttpHead headers) {
    Matcher bearer =
        BEARER.matcher(Objects.requireNonNullElse(headers.joined("authorization"), ""));
    return bearer.matches() && !bearer.group(1).equals(Xet.NO_TOKEN) ? bearer.group(1) : "";
  }

  /** Returns the address of the repository's API as the client reaches it. */
  String api(boolean isEncrypted) {
    boolean isHttps = isEncrypted || "https".equals(headers.joined("x-forwarded-proto"));
    return (isHttps ? "https://" : "http://") + headers.joined("host") + repository.api();
  }
}
