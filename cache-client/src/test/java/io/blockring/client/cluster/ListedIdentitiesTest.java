package io.blockring.client.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import java.util.List;
import org.junit.jupiter.api.Test;

class ListedIdentitiesTest {
  private static final Identity GENERATION = new Identity(Identity.Kind.VERSION_ID, "17");
  private static final ListPage PAGE =
      new ListPage(
          List.of(
              new ListPage.Entry("a", false, 1, "\"1\"", 5),
              new ListPage.Entry("b", false, 1, "W/\"2\"", 5),
              new ListPage.Entry("c", false, 1, "\"3\"", 5, "", GENERATION),
              new ListPage.Entry("d", false, 1, "\"4\"", 5, "", null)),
          "d");

  @Test
  void every_identity_crosses_the_wire() throws Exception {
    assertThat(ControlWire.page(ControlWire.wire(PAGE))).isEqualTo(PAGE);
  }

  @Test
  void a_node_that_sends_no_identities_means_its_strong_etags() throws Exception {
    var reply = ControlWire.wire(PAGE).toBuilder();
    reply.getEntriesBuilderList().forEach(entry -> entry.clearIdentity());

    assertThat(ControlWire.page(reply.build()).entries())
        .extracting(entry -> String.valueOf(entry.identity()))
        .containsExactly("e:\"1\"", "null", "e:\"3\"", "e:\"4\"");
  }
}
