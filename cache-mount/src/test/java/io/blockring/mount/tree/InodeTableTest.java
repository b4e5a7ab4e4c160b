package io.blockring.mount.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.mount.tree.Children.Child;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class InodeTableTest {
  private static final Stamp FIRST = new Stamp("\"1\"", 10, 5_000);
  private static final Stamp SECOND = new Stamp("\"2\"", 10, 6_000);

  private final InodeTable table = new InodeTable("models", "", null);
  private final Inode.Directory root =
      (Inode.Directory) Objects.requireNonNull(table.get(InodeTable.ROOT));

  @Test
  void one_version_has_one_inode_and_another_version_another() {
    Inode first = table.lookUp(root, new Child("a", FIRST), 0);
    assertThat(table.lookUp(root, new Child("a", FIRST), 0)).isEqualTo(first);
    Inode second = table.lookUp(root, new Child("a", SECOND), 0);
    assertThat(second.id()).isNotEqualTo(first.id());
    assertThat(second.attributes().inode()).isNotEqualTo(first.attributes().inode());
  }

  @Test
  void the_shown_number_is_the_same_after_a_remount_and_in_a_listing() {
    Inode inode = table.lookUp(root, new Child("a", FIRST), 0);
    InodeTable other = new InodeTable("models", "", null);
    other.lookUp(root, new Child("b", FIRST), 0);
    assertThat(other.lookUp(root, new Child("a", FIRST), 0).attributes())
        .isEqualTo(inode.attributes());
    assertThat(root.child(new Child("a", FIRST)).attributes()).isEqualTo(inode.attributes());
  }

  @Test
  void an_inode_lives_until_its_last_look_up_is_forgotten() {
    Inode inode = table.lookUp(root, new Child("d", null), 0);
    table.lookUp(root, new Child("d", null), 0);
    table.forget(inode.id(), 1);
    assertThat(table.get(inode.id())).isEqualTo(inode);
    table.forget(inode.id(), 1);
    assertThat(table.get(inode.id())).isNull();
    assertThat(table.lookUp(root, new Child("d", null), 0).id()).isNotEqualTo(inode.id());
  }

  @Test
  void the_next_daemon_finds_ids_counts_and_versions(@TempDir Path folder) {
    InodeTable dead = new InodeTable("models", "", folder.resolve("inodes"));
    List<Inode> inodes =
        IntStream.range(0, 20_000).mapToObj(i -> dead.lookUp(root, child(i), 0)).toList();
    for (int i = 1; i < inodes.size(); i += 2) {
      assertThat(dead.forget(inodes.get(i).id(), 1)).isTrue();
    }
    VolumeInfo volume =
        new VolumeInfo("models", VolumeId.parse("0".repeat(32)), 4096, 1, Duration.ZERO);
    Inode.File file = (Inode.File) inodes.getFirst();
    OpenObject opened = FIRST.object(volume, file.key(), Identity.parse("v:7"));
    assertThat(dead.bind(file, opened)).isTrue();

    InodeTable next = new InodeTable("models", "", folder.resolve("inodes"));
    assertThat(next.bound(file, volume)).isEqualTo(opened);
    VolumeInfo moved =
        new VolumeInfo("models", VolumeId.parse("1".repeat(32)), 4096, 1, Duration.ZERO);
    assertThat(next.bind(file, FIRST.object(moved, file.key(), Identity.parse("v:7")))).isFalse();
    assertThat(next.bind(file, FIRST.object(volume, file.key(), Identity.parse("v:8")))).isFalse();
    for (int i = 0; i < inodes.size(); i++) {
      boolean isKept = i % 2 == 0;
      Inode again = next.lookUp(root, child(i), 0);
      assertThat(again.equals(inodes.get(i))).isEqualTo(isKept);
      assertThat(next.get(inodes.get(i).id())).isEqualTo(isKept ? again : null);
      assertThat(next.forget(again.id(), 1)).isEqualTo(!isKept);
    }
  }

  private static Child child(int number) {
    return new Child("é".repeat(number % 40) + number, FIRST);
  }

  @Test
  void the_root_is_never_forgotten() {
    table.forget(InodeTable.ROOT, 1_000);
    assertThat(table.get(InodeTable.ROOT)).isEqualTo(root);
  }

  @Test
  void a_retired_inode_stays_for_who_has_it_open_and_is_not_found_again() {
    Inode.File old = (Inode.File) table.lookUp(root, new Child("a", FIRST), 0);
    table.retire(old);
    assertThat(table.get(old.id())).isEqualTo(old);
    Inode next = table.lookUp(root, new Child("a", FIRST), 0);
    assertThat(next.id()).isNotEqualTo(old.id());
    table.forget(old.id(), 1);
    assertThat(table.lookUp(root, new Child("a", FIRST), 0)).isEqualTo(next);
  }

  @Test
  void a_name_is_kept_with_its_last_inode_until_it_expires_or_is_forgotten() {
    List<Inode> inodes =
        IntStream.range(0, 5_000)
            .mapToObj(i -> table.lookUp(root, new Child("" + i, FIRST), 10))
            .toList();
    inodes.subList(1, 4_998).forEach(inode -> table.forget(inode.id(), 1));
    Inode folder = table.lookUp(root, new Child("d", null), 20);
    table.lookUp((Inode.Directory) folder, new Child("below", FIRST), 20);
    table.lookUp(root, new Child("0", SECOND), 5);
    table.expire(root, "4998");

    assertThat(kept(0)).containsExactlyInAnyOrder("0", "4999", "d");
    assertThat(kept(5)).containsExactlyInAnyOrder("4999", "d");
    assertThat(kept(10)).containsExactly("d");
  }

  private List<String> kept(long nowNanos) {
    List<String> names = new ArrayList<>();
    table.forEachKept(root, nowNanos, child -> names.add(child.name()));
    return names;
  }
}
