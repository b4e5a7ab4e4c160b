package io.blockring.node.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.MountId;
import io.blockring.client.read.Namespace;
import org.junit.jupiter.api.Test;

class MountPathTest {
  private static final Namespace.Mount MODELS =
      new Namespace.Mount("models", MountId.of("s3://models", "", 4096, "auto"), 4096);

  @Test
  void holds_itself_and_what_is_below_and_not_what_begins_alike() {
    MountPath path = new MountPath(MODELS, "sd");

    assertThat(path.holds("sd")).isTrue();
    assertThat(path.holds("sd/unet")).isTrue();
    assertThat(path.holds("sd-xl/unet")).isFalse();
    assertThat(new MountPath(MODELS, "sd/").holds("sd/unet")).isTrue();
    assertThat(new MountPath(MODELS, "sd/").holds("sd")).isFalse();
    assertThat(new MountPath(MODELS, "").holds("anything")).isTrue();
  }
}
