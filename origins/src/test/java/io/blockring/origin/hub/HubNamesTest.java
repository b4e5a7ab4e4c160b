package io.blockring.origin.hub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.ListPage;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The keys of a Hub's volume, its allow-list, and the listings of a tree. */
class HubNamesTest {
  private static final String COMMIT = "c".repeat(40);

  @Test
  void a_key_names_its_repository_and_commit() {
    Repository data = new Repository(true, "acme/text.v2");
    assertThat(data.snapshot(COMMIT))
        .isEqualTo("datasets--acme--text.v2/snapshots/" + COMMIT + "/");
    assertThat(Repository.ofKey(data.snapshot(COMMIT) + "a")).isEqualTo(data);
    assertThat(Repository.ofKey("models--gpt2/refs/main")).isEqualTo(new Repository(false, "gpt2"));
    assertThat(data.commitOf(data.snapshot(COMMIT))).isEqualTo(COMMIT);
    assertThat(data.commitOf(data.snapshots() + "main/a")).isNull();
  }

  @Test
  void a_name_that_could_change_the_address_is_no_repository() {
    for (String folder :
        List.of(
            "models--a--b--c/",
            "models--..--b/",
            "models--a?x/",
            "models--a---b/",
            "spaces--a/",
            "models--a")) {
      assertThat(Repository.ofKey(folder)).as(folder).isNull();
    }
  }

  @Test
  void an_entry_of_the_allow_list_admits_only_its_own_kind_and_organization() {
    AllowList list = AllowList.parse("acme/*, other/bert-*,datasets/one/text");
    Stream<Repository> all =
        Stream.of("acme/a", "acme2/a", "other/bert-s", "other/gpt", "one/text", "one/text2")
            .flatMap(id -> Stream.of(new Repository(false, id), new Repository(true, id)));
    assertThat(all.filter(list::allows).map(Repository::toString))
        .containsExactly("acme/a", "other/bert-s", "datasets/one/text");
    assertThatThrownBy(() -> AllowList.parse("acme*"))
        .hasMessageStartingWith("repositories: 'acme*'");
  }

  @Test
  void a_listing_folds_folders_and_goes_on_after_any_name() {
    Tree tree =
        new Tree(
            Stream.of("a", "d/1", "d/2", "d/e/3", "d.txt", "z")
                .map(key -> Tree.ref(key, COMMIT))
                .toList());
    assertThat(names(tree, "", "/", "", 9)).containsExactly("a", "d.txt", "d/", "z");
    assertThat(names(tree, "", "/", "d/", 9)).containsExactly("z");
    assertThat(names(tree, "", "/", "d/1", 9)).containsExactly("z");
    assertThat(names(tree, "d/", "/", "a", 9)).containsExactly("d/1", "d/2", "d/e/");
    assertThat(names(tree, "d/", "", "d/1", 2)).containsExactly("d/2", "d/e/3");
    assertThat(names(tree, "y", "", "", 9)).isEmpty();
  }

  private static List<String> names(
      Tree tree, String prefix, String delimiter, String after, int max) {
    return tree.list(prefix, delimiter, after, max).stream().map(ListPage.Entry::name).toList();
  }
}
