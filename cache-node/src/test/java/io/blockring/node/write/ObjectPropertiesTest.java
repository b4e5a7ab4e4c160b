package io.blockring.node.write;

import static io.blockring.origin.OriginWriter.RECEIPTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.wire.v1.Change;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ObjectPropertiesTest {
  private static Map<String, String> of(String key, String receipt, Map<String, String> kept) {
    return ObjectProperties.of(Change.newBuilder().setKey(key).setReceipt(receipt).build(), kept);
  }

  @Test
  void only_a_file_without_a_type_gets_one_from_its_name() {
    assertThat(of("run#1/a.JSON", "", Map.of())).containsValue("application/json");
    assertThat(of("a.log", "", Map.of("content-type", "binary/octet-stream")))
        .containsValue("text/plain");
    assertThat(of("a.json", "", Map.of("content-type", "x/y"))).containsValue("x/y");
    assertThat(of("a.json/", "", Map.of())).isEmpty();
  }

  @Test
  void only_an_append_keeps_the_last_receipt_of_each_mount() {
    Map<String, String> kept = Map.of(RECEIPTS, "b:f:2,a:g:1");
    assertThat(of("log", "a:h:3", kept)).containsEntry(RECEIPTS, "a:h:3,b:f:2");
    assertThat(of("log", "", kept)).isEmpty();
  }

  @Test
  void the_oldest_receipts_give_way_to_the_metadata_of_users() {
    var kept = Map.of(RECEIPTS, "b:f:2,a:g:1", "x-amz-meta-a", "x".repeat(1875));
    assertThat(of("log", "c:h:3", kept)).containsEntry(RECEIPTS, "c:h:3,b:f:2");
  }
}
