package io.blockring.node.write;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.FolderOwner;
import io.blockring.client.read.ReadScope;
import io.blockring.node.config.DeclaredVolume;
import io.blockring.node.config.KeysFileSettings.Key.RoleName;
import io.blockring.node.config.Secret;
import io.blockring.node.config.VolumeSettings;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.metadata.LoneCache;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.Volume;
import io.blockring.wire.v1.Change;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** User 1 of group 10 owns the folders. User 2 is in that group, and user 3 is not. */
@Timeout(120)
class FolderRightsTest {
  private static final ApiKey MOUNT = key(RoleName.MOUNT, "");
  private static LoneCache node;
  private static FolderRights rights;
  private static Volume data;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    node = new LoneCache(folder, Duration.ZERO);
    Map.of(
            "own/", "755", "team/", "770", "all/", "777", "blind/", "776", "shut/", "555", "zz/",
            "700")
        .forEach((top, mode) -> node.put(top, Map.of(FolderOwner.METADATA, "1:10:" + mode)));
    node.put("free/", Map.of());
    node.put("bare/file", Map.of());
    for (int i = 0; i < 1_100; i++) {
      node.put("x" + i, Map.of()); // So zz/ is not on the first page.
    }
    rights = rightsOf(node);
    data = requireNonNull(node.volumes.byName("data"));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static FolderRights rightsOf(LoneCache one) {
    return new FolderRights(one.volumes, one.cache.client, one.cache.markers);
  }

  private static ApiKey key(RoleName role, String path) {
    return new ApiKey(
        "job",
        role,
        "",
        new Secret(""),
        new Secret(""),
        path.isEmpty() ? List.of() : List.of(path));
  }

  private static Change.Builder change(int uid, String action, String key) {
    Change.Builder change = Change.newBuilder().setKey(key).setKind(Change.Kind.PUT);
    change.getUserBuilder().setUid(uid).addGroups(uid < 3 ? 10 : 30);
    return switch (action) {
      case "create" -> change;
      case "replace" -> change.setExpectedEtag("\"1\"");
      case "fill" -> change.setLength(1);
      default -> change.setKind(Change.Kind.valueOf(action));
    };
  }

  private static void assertVerdict(ThrowingCallable request, String refused) {
    if (refused.isEmpty()) {
      assertThatCode(request).doesNotThrowAnyException();
    } else {
      assertThatThrownBy(request)
          .isInstanceOf(FolderRights.DeniedException.class)
          .hasMessageContaining(" may not " + refused + " /data/");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0, fill, shut/a, ''",
    "1, fill, own/a/b, ''",
    "1, fill, shut/a, write in",
    "2, fill, team/a, ''",
    "2, fill, own/a, write in",
    "3, fill, team/a, write in",
    "3, DELETE, team/a, write in",
    "3, CHECK, team/a, write in",
    "3, CHECK_STORE, team/a, ''",
    "3, fill, all/a, ''",
    "3, fill, blind/a, write in",
    "3, fill, free/a, ''",
    "3, fill, new/a, ''",
    // The marker itself.
    "1, create, shut/, ''",
    "2, create, team/, ''",
    "3, create, team/, write in",
    "1, replace, own/, ''",
    "1, DELETE, own/, ''",
    "2, replace, team/, replace",
    "3, DELETE, all/, remove",
    "3, DELETE, free/, ''",
    "1, fill, own/, replace",
    "3, BEGIN_UPLOAD, new/, replace",
    // Other spellings.
    "3, fill, /own/a, write in",
    "3, fill, own./a, write in",
    "3, fill, own\\a, write in",
    "3, create, all//, replace",
    "3, create, all__XLDIR__, replace",
    "3, fill, /free//a, ''",
    // Files that would hide a folder.
    "3, fill, own, replace",
    "3, fill, own.rclonelink, replace",
    "3, fill, zz, replace",
    "1, fill, own, ''",
    "3, DELETE, own, ''",
    "3, fill, ow, ''",
    "3, fill, .rclonelink, ''"
  })
  void a_user_has_the_rights_that_the_top_folder_gives(
      int uid, String action, String key, String refused) {
    Change change = change(uid, action, key).build();

    assertVerdict(() -> assertThat(rights.admit(MOUNT, data, change)).isEqualTo(change), refused);
  }

  @ParameterizedTest
  @CsvSource({
    "3, create, new/, 3, true, ''",
    "3, create, zy/, 3, true, ''",
    "1, replace, own/, 1, true, ''",
    "0, replace, own/, 3, true, ''",
    "3, create, free/, 3, false, ''",
    "3, create, new/, 1, false, choose the owner of",
    "3, create, bare/, 3, false, choose the owner of",
    "3, replace, free/, 3, false, choose the owner of",
    "1, replace, own/, 3, false, choose the owner of"
  })
  void a_user_gets_only_a_new_folder_and_gives_none_away(
      int uid, String action, String top, int owner, boolean counts, String refused) {
    Change change = change(uid, action, top).setFolderOwner(owner + ":10:700").build();
    String kept = counts ? change.getFolderOwner() : "";

    assertVerdict(
        () -> assertThat(rights.admit(MOUNT, data, change).getFolderOwner()).isEqualTo(kept),
        refused);
  }

  @ParameterizedTest
  @CsvSource({
    "OPERATOR, '', COPY, own/, ''",
    "WRITER, '', CREATE, all/a, ''",
    "WRITER, '', CREATE, team/a, write in",
    "WRITER, '', CREATE, blind/a, write in",
    "WRITER, '', REMOVE, own, remove",
    "WRITER, /data/own, CREATE, own/a, ''",
    "WRITER, /data/own/a, CREATE, own/a/b, ''",
    "WRITER, /data/own/a, CREATE, own/b, write in",
    "WRITER, /data, CREATE, own/a, write in",
    "WRITER, /else/own, CREATE, own/a, write in",
    "WRITER, /data/own, REMOVE, own/, remove",
    "MOUNT, /data/own, CREATE, own/a, write in"
  })
  void a_key_without_a_user_needs_a_path_in_the_folder(
      RoleName role, String path, FolderRights.Act act, String key, String refused) {
    assertVerdict(() -> rights.require(key(role, path), data, key, act), refused);
  }

  @Test
  void only_a_mount_is_believed_about_its_user() throws Exception {
    ApiKey writer = key(RoleName.WRITER, "");
    Change.Builder confined = change(3, "fill", "own/a");
    confined.getUserBuilder().setIsConfined(true);
    Change mkdir = change(3, "create", "new/").setFolderOwner("3:30:700").build();

    assertVerdict(() -> rights.admit(MOUNT, data, confined.build()), "");
    assertVerdict(() -> rights.admit(writer, data, confined.build()), "write in");
    assertVerdict(() -> rights.admit(MOUNT, data, confined.clearUser().build()), "write in");
    assertThat(rights.admit(writer, data, mkdir).getFolderOwner()).isEmpty();
    assertThatThrownBy(() -> rights.admit(writer, data, change(0, "fill", "own/a").build()))
        .hasMessage(
            "key job may not write in /data/own/, which has the owner 1, the group 10 and the mode 755");
    assertThatThrownBy(() -> rights.admit(MOUNT, data, change(3, "fill", "free/").build()))
        .hasMessage("uid 3 may not replace /data/free/, which has no owner");
  }

  @ParameterizedTest
  @CsvSource({
    "s3://bucket/own, a, write in",
    "s3://bucket/all, own/a, ''",
    "s3://other, own/a, ''"
  })
  void another_volume_of_the_bucket_is_no_way_around_an_owner(
      String url, String key, String refused) throws Exception {
    VolumeSettings set = DeclaredVolume.read("other", Map.of("origin.url", url));
    Volume other = TestVolumes.of(set.info("other"), set, data.origin());

    assertVerdict(() -> rights.admit(MOUNT, other, change(3, "fill", key).build()), refused);
  }

  @ParameterizedTest
  @CsvSource({
    "own/, true",
    "own, false",
    "own/a/, false",
    "free/, false",
    "new/, false",
    "/, false"
  })
  void only_the_marker_of_a_top_folder_holds_an_owner(String key, boolean holds) throws Exception {
    assertThat(rights.holdsOwner(data, key)).isEqualTo(holds);
  }

  @ParameterizedTest
  @CsvSource({"own, false", "own, true", "zz, false", "zz, true"})
  void no_stranger_hides_a_folder_on_any_page_whether_or_not_its_name_is_cached(
      String name, boolean isCached, @TempDir Path folder) throws Exception {
    try (LoneCache fresh = new LoneCache(folder, Duration.ZERO)) {
      fresh.put(name + "/", Map.of(FolderOwner.METADATA, "1:10:700"));
      for (int i = 0; i < 2_100; i++) {
        fresh.put("x" + i, Map.of());
      }
      if (isCached) {
        fresh.cache.client.find(data.info(), name + "/", ReadScope.forReader(60_000));
      }

      assertVerdict(
          () -> rightsOf(fresh).admit(MOUNT, data, change(3, "fill", name).build()), "replace");
    }
  }

  @Test
  void in_an_outage_a_file_may_begin_but_is_not_saved(@TempDir Path folder) throws Exception {
    try (LoneCache cutOff = new LoneCache(folder, Duration.ZERO)) {
      cutOff.beginOutage();
      FolderRights blind = rightsOf(cutOff);

      assertVerdict(() -> blind.admit(MOUNT, data, change(3, "CHECK", "own/a").build()), "");
      for (String key : List.of("own/a", "own")) {
        assertThatThrownBy(() -> blind.admit(MOUNT, data, change(3, "fill", key).build()))
            .isInstanceOf(IOException.class)
            .hasMessageStartingWith("the owner of /data/own/ is unknown");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"create, true", "replace, false", "DELETE, false"})
  void only_the_makers_of_a_folder_share_their_turn(String action, boolean isShared)
      throws Exception {
    FolderRights own = rightsOf(node);
    Lock turn = own.awaitTurn(change(1, action, "own/").build());

    assertThat(
            CompletableFuture.supplyAsync(requireNonNull(turn)::tryLock, Thread::startVirtualThread)
                .get())
        .isEqualTo(isShared);
    assertThat(own.awaitTurn(change(1, action, "own/a").build())).isNull();
    assertThat(own.awaitTurn(change(1, action, "/").build())).isNull();
  }
}
