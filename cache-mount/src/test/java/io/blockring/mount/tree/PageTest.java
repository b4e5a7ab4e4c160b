package io.blockring.mount.tree;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeId;
import java.util.List;
import org.junit.jupiter.api.Test;

class PageTest {
  private static ListPage.Entry generation(String number) {
    Identity identity = new Identity(Identity.Kind.VERSION_ID, number);
    return new ListPage.Entry("d/b", false, 1, "", 5, "", identity);
  }

  @Test
  void keeps_the_identity_of_each_entry() {
    List<ListPage.Entry> entries =
        List.of(
            new ListPage.Entry("d/a", false, 1, "\"1\"", 5),
            generation("17"),
            new ListPage.Entry("d/c", false, 1, "\"3\"", 5, "", null));
    Page.Start start = new Page.Start(VolumeId.of("s3://bb/", "", 4 << 20, "auto"), "d/", "");

    assertThat(new Page(start, new ListPage(entries, ""), 0).entries(0, 3)).isEqualTo(entries);
  }

  @Test
  void stamps_with_two_identities_differ_although_size_and_time_are_equal() {
    assertThat(Stamp.of(generation("17")).matches(Stamp.of(generation("17")))).isTrue();
    assertThat(Stamp.of(generation("17")).matches(Stamp.of(generation("18")))).isFalse();
  }
}
