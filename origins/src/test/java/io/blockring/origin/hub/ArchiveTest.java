package io.blockring.origin.hub;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a mirror's bucket shows of a repository that the Hub no longer has. */
class ArchiveTest {
  private static final String SNAPSHOT =
      new Repository(false, "acme/model").snapshot("c".repeat(40));
  private static final Identity HASH = new Identity(Identity.Kind.CONTENT, "a".repeat(40));

  private record Bucket(List<String> keys) implements Copies {
    @Override
    public ObjectMetadata head(String key, long deadlineNanos) {
      return Tree.metadata(Tree.file(key, 1, HASH));
    }

    @Override
    public ListPage list(String startAfter, int maxKeys, long deadlineNanos) {
      return new ListPage(keys.stream().map(key -> Tree.file(key, 1, HASH)).toList(), "");
    }

    @Override
    public Origin.Body getRange(
        String key, ObjectMetadata wanted, long offset, int length, long deadlineNanos) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void store(String key, ObjectMetadata source, Parts parts, Duration timeout) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }

  @Test
  void a_symbolic_link_that_an_earlier_release_has_copied_is_left_out() throws Exception {
    String link = SNAPSHOT + "README.md" + ObjectName.LINK_SUFFIX;
    String config = SNAPSHOT + "config.json";
    try (Archive archive = new Archive(new Bucket(List.of(link, config)))) {
      assertThat(archive.tree(SNAPSHOT, 0).files())
          .map(ListPage.Entry::name)
          .containsExactly(config);
    }
  }
}
