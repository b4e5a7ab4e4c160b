package io.blockring.node.serve.hub;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.metadata.LoneCache;
import io.blockring.node.serve.hub.HubAccess.Verdict;
import io.blockring.node.volumes.Volume;
import io.blockring.origin.OriginContext;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.hub.Access;
import io.blockring.origin.hub.HubOrigin;
import io.blockring.origin.hub.Repository;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Another member keeps the repository, and gives the Hub's verdict. */
@Timeout(120)
class HubAccessTest {
  private static final Repository MODEL = new Repository(false, "org/model");
  private static final Duration MONTH = Duration.ofDays(31);
  private static final String THROTTLED =
      "{\"failure\": {\"kind\": \"THROTTLED\", \"message\": \"429\", \"retryAfterMillis\": 0}}";

  private final List<Repository> closed = new CopyOnWriteArrayList<>();
  private final List<String> questions = new CopyOnWriteArrayList<>();
  private volatile Access said = Access.GRANTED;
  private volatile boolean isThrottled;
  private LoneCache node;
  private Volume volume;
  private HubOrigin hub;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    node = new LoneCache(folder, MONTH);
    volume = requireNonNull(node.volumes.byName("data"));
    OriginContext.Members keeper =
        (_, question, _) -> answer(new String(question, UTF_8)).getBytes(UTF_8);
    OriginSettings settings = OriginSettings.at("hf://", "http://127.0.0.1:1", Map.of());
    hub =
        (HubOrigin)
            settings
                .location()
                .provider()
                .open(settings, new OriginCounters(), new OriginContext(keeper, () -> null));
  }

  @AfterEach
  void stop() {
    hub.close();
    node.close();
  }

  /** Only the readers' own tokens are ever throttled. */
  private String answer(String question) {
    questions.add(question);
    boolean hasToken = !question.contains("\"token\":\"\"");
    return isThrottled && hasToken ? THROTTLED : "{\"access\": \"%s\"}".formatted(said);
  }

  /** Returns the access of a node that knows only the cluster's notes. */
  private HubAccess fresh() {
    return new HubAccess(node.cache.notes, (_, repository) -> closed.add(repository));
  }

  private Verdict check(HubAccess access, String token) throws ReadException {
    return access.check(volume, hub, MODEL, token, ReadScope.forReader(60_000));
  }

  private boolean hasTicket(String token) {
    return fresh()
        .isValid(volume, MODEL, HubAccess.ticket(MODEL, token), ReadScope.forReader(60_000));
  }

  @Test
  void a_yes_is_for_one_token_and_ends_with_the_next_no() throws Exception {
    node.pass(MONTH);
    HubAccess access = fresh();
    assertThat(check(access, "alice")).isEqualTo(new Verdict(Access.GRANTED, false));
    said = Access.GATED;
    assertThat(check(access, "bob")).isEqualTo(new Verdict(Access.GATED, false));
    assertThat(check(access, "bob").access()).isEqualTo(Access.GATED);
    assertThat(List.of("alice", "bob", "")).filteredOn(this::hasTicket).containsExactly("alice");

    check(fresh(), "alice");

    assertThat(hasTicket("alice")).isFalse();
    assertThat(closed).isEmpty();
    node.beginOutage();
    assertThatThrownBy(() -> check(fresh(), "alice")).isInstanceOf(ReadException.class);
  }

  @Test
  void a_grant_lasts_an_hour_and_in_an_outage_thirty_days() throws Exception {
    check(fresh(), "old");
    node.pass(MONTH.minusHours(2));
    check(fresh(), "alice");
    assertThat(hasTicket("alice")).isFalse();

    node.beginOutage();

    assertThat(hasTicket("alice")).isTrue();
    assertThat(check(fresh(), "alice")).isEqualTo(new Verdict(Access.GRANTED, true));
    for (String token : List.of("old", "bob", "")) {
      assertThat(hasTicket(token)).isFalse();
      assertThatThrownBy(() -> check(fresh(), token)).isInstanceOf(ReadException.class);
    }
  }

  @Test
  void a_token_that_is_throttled_keeps_its_grant_for_only_an_hour() throws Exception {
    node.pass(MONTH.minusHours(2));
    check(fresh(), "eve");
    node.pass(Duration.ofHours(2));
    check(fresh(), "alice");

    isThrottled = true;

    assertThat(check(fresh(), "alice")).isEqualTo(new Verdict(Access.GRANTED, true));
    assertThatThrownBy(() -> check(fresh(), "eve")).isInstanceOf(ReadException.class);
  }

  @Test
  void a_repository_closes_for_a_stranger_whose_token_is_throttled() throws Exception {
    node.pass(MONTH);
    said = Access.PUBLIC;
    check(fresh(), "");

    said = Access.NOT_FOUND;
    isThrottled = true;

    assertThatThrownBy(() -> check(fresh(), "mallory")).isInstanceOf(ReadException.class);
    assertThat(closed).containsExactly(MODEL);
  }

  @Test
  void each_request_for_a_private_repository_gives_the_keeper_its_token() throws Exception {
    HubAccess access = fresh();
    check(access, "alice");
    check(access, "alice");

    assertThat(questions).filteredOn(question -> question.contains("alice")).hasSize(2);
  }

  @Test
  void a_public_repository_stays_so_in_an_outage() throws Exception {
    said = Access.PUBLIC;
    check(fresh(), "alice");

    node.beginOutage();

    assertThat(List.of(check(fresh(), ""), check(fresh(), "bob")))
        .containsOnly(new Verdict(Access.PUBLIC, true));
  }

  @Test
  void a_repository_that_closes_is_reported_once_and_its_readers_keep_nothing() throws Exception {
    node.pass(MONTH);
    HubAccess access = fresh();
    said = Access.PUBLIC;
    check(access, "alice");
    assertThat(closed).isEmpty();
    assertThat(hasTicket("")).isTrue();

    said = Access.GATED;
    check(access, "bob");
    check(access, "");

    assertThat(closed).containsExactly(MODEL);
    assertThat(List.of("alice", "bob", "")).noneMatch(this::hasTicket);
  }
}
