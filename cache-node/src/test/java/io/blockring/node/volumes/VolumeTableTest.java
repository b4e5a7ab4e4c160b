package io.blockring.node.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.config.DeclaredVolume;
import io.blockring.node.config.VolumeSettings;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.read.fill.FakeOrigin;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class VolumeTableTest {
  private static Volume volume(String name, Map<String, String> given) throws Exception {
    VolumeSettings set = DeclaredVolume.read(name, given);
    return TestVolumes.of(set.info(name), set, new FakeOrigin());
  }

  @Test
  void a_bucket_names_the_volume_that_shows_it_whole_unless_two_stores_have_it() throws Exception {
    VolumeTable table =
        TestVolumes.table(List.of(volume("part", Map.of("origin.url", "s3://acme/a"))));
    assertThat(table.nameOf("acme", ApiKey.ANYONE)).isEqualTo("acme");

    table.put("read", volume("read", Map.of("origin.url", "s3://acme")));
    assertThat(table.nameOf("acme", ApiKey.ANYONE)).isEqualTo("read");

    table.put("save", volume("save", Map.of("origin.url", "s3://acme/", "writable", "true")));
    assertThat(table.nameOf("acme", ApiKey.ANYONE)).isEqualTo("save");

    table.put(
        "far", volume("far", Map.of("origin.url", "s3://acme", "origin.endpoint", "http://far")));
    assertThat(table.nameOf("acme", ApiKey.ANYONE)).isEqualTo("acme");
  }

  @Test
  void a_removed_volume_keeps_its_id_until_32_others_have_followed() throws Exception {
    Volume old = volume("old", Map.of("origin.url", "s3://old"));
    Volume busy = volume("busy", Map.of("origin.url", "s3://busy"));
    VolumeTable table = TestVolumes.table(List.of(old, busy));
    table.put("old", null);

    for (int i = 0; i < 32; i++) {
      assertThat(table.byId(old.id())).isSameAs(old);
      assertThat(table.put("busy", busy.with(busy.settings()))).as("new connections").isFalse();
      table.closeRetired(false);
    }

    assertThat(table.byId(old.id())).isNull();
  }
}
