package io.blockring.node.admin.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.wire.v1.MirrorStatus;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VolumesHandlerTest {
  @ParameterizedTest
  @CsvSource({
    "WAITING, 0, ANSWERS, ANSWERS, up to date",
    "WAITING, 12, ANSWERS, ANSWERS, behind",
    "COPYING, 12, ANSWERS, ANSWERS, copying",
    "WAITING, 0, LEFT_ALONE, ANSWERS, source fails",
    "WAITING, 0, ANSWERS, LEFT_ALONE, own bucket fails"
  })
  void the_node_names_the_state_of_a_mirror(
      MirrorStatus.State state,
      int lag,
      MirrorStatus.Bucket source,
      MirrorStatus.Bucket own,
      String verdict) {
    var mirror =
        MirrorStatus.newBuilder().setState(state).setSourceState(source).setOriginState(own);
    mirror.getLagBuilder().setObjects(lag);
    assertThat(VolumesHandler.judged(mirror.build()).getVerdict()).isEqualTo(verdict);
  }
}
