package io.blockring.node.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class VolumePathTest {
  private static final VolumeInfo MODELS =
      new VolumeInfo(
          "models", VolumeId.of("s3://models", "", 4096, "auto"), 4096, 1, Duration.ZERO);

  @Test
  void holds_itself_and_what_is_below_and_not_what_begins_alike() {
    VolumePath path = new VolumePath(MODELS, "sd");

    assertThat(path.holds("sd")).isTrue();
    assertThat(path.holds("sd/unet")).isTrue();
    assertThat(path.holds("sd-xl/unet")).isFalse();
    assertThat(new VolumePath(MODELS, "sd/").holds("sd/unet")).isTrue();
    assertThat(new VolumePath(MODELS, "sd/").holds("sd")).isFalse();
    assertThat(new VolumePath(MODELS, "").holds("anything")).isTrue();
  }
}
