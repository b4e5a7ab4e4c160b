package io.blockring.node.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.config.KeysFileSettings.Key.RoleName;
import io.blockring.node.config.Secret;
import io.blockring.node.config.security.ApiKey;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.Rename;
import io.blockring.wire.v1.User;
import io.blockring.wire.v1.WriteReply.Status;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChangeEntriesTest {
  private static String stepOfRename(RoleName role, Change.Kind kind, Status status) {
    Change change =
        Change.newBuilder()
            .setKind(kind)
            .setKey("a")
            .setExpectedEtag("e")
            .setUser(User.newBuilder().setUid(-2))
            .setRename(Rename.newBuilder().setFrom("a").setTo("b"))
            .build();
    ApiKey key = new ApiKey("k", role, "", new Secret(""), new Secret(""), List.of());
    return ChangeEntries.of(change, "v", key, "", status)
        .map(one ->
            String.join(
                " ",
                one.hasUser() ? "" + one.getUser() : "-",
                one.getAction(),
                one.getPath() + one.getTo(),
                one.getOutcome()))
        .orElse("");
  }

  @Test
  void a_rename_has_one_line_unless_a_step_goes_wrong() {
    assertThat(stepOfRename(RoleName.MOUNT, Change.Kind.PUT_PART, Status.DONE)).isEmpty();
    assertThat(stepOfRename(RoleName.MOUNT, Change.Kind.COMPLETE_UPLOAD, Status.DONE))
        .isEqualTo("4294967294 rename /v/a/v/b done");
    assertThat(stepOfRename(RoleName.MOUNT, Change.Kind.DELETE, Status.DONE)).isEmpty();
    assertThat(stepOfRename(RoleName.MOUNT, Change.Kind.DELETE, Status.TRY_AGAIN))
        .endsWith("failed");
    assertThat(stepOfRename(RoleName.MOUNT, Change.Kind.CHECK, Status.DENIED)).endsWith("refused");
  }

  @Test
  void a_writer_can_neither_blame_a_user_nor_hide_a_deletion() {
    assertThat(stepOfRename(RoleName.WRITER, Change.Kind.DELETE, Status.DONE))
        .isEqualTo("- delete /v/a done");
  }

  @Test
  void a_refusal_of_the_mount_is_recorded_whatever_the_node_answers() {
    Change report = Change.newBuilder().setKey("a").setRefusedAction("delete").build();

    assertThat(
            ChangeEntries.of(report, "v", ApiKey.ANYONE, "", Status.DONE)
                .map(one -> one.getAction() + " " + one.getOutcome()))
        .contains("delete refused");
  }
}
