package io.blockring.origin.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginWriter.Conditional;
import io.blockring.origin.OriginWriter.Operation;
import io.blockring.origin.s3.ScriptedBucket.Reply;
import io.blockring.origin.s3.ScriptedBucket.Request;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The probes of a bucket that fails leave few uploads behind. */
class S3ProbeTest extends ScriptedBucketTests {
  private static final Reply FAILED = ScriptedBucket.error(500, "InternalError", Map.of());

  /** Each fault hits the upload of the running probe. */
  private enum Fault {
    NONE,
    BEGIN_IS_NOT_ANSWERED,
    ABORT_FAILS
  }

  private final Set<String> openKeys = ConcurrentHashMap.newKeySet();
  private volatile Fault fault = Fault.NONE;
  private volatile String ownKey = "";

  @ParameterizedTest
  @EnumSource(names = {"BEGIN_IS_NOT_ANSWERED", "ABORT_FAILS"})
  void probes_that_break_off_in_a_row_leave_one_upload_and_the_next_leaves_none(Fault met)
      throws Exception {
    bucket.then((request, out) -> reply(request).write(request, out));
    fault = met;
    for (int i = 0; i < 3; i++) {
      String word = "broken" + i;
      assertFails(Kind.UNAVAILABLE, () -> probe(word));
      assertThat(openKeys).containsExactly(ownKey);
    }

    fault = Fault.NONE;
    assertThat(probe("whole")).isTrue();
    assertThat(openKeys).isEmpty();
  }

  private boolean probe(String word) throws OriginException {
    String key = Origin.PROBE_KEY + "-series-" + word;
    ownKey = "prod/" + key;
    return Objects.requireNonNull(origin.writer())
        .honours(new Conditional(Operation.COMPLETE, false), key);
  }

  private Reply reply(Request request) {
    String[] target = request.target().split("\\?", 2);
    String key = target[0].replaceFirst("/bucket/?", "");
    boolean namesUpload = request.target().contains("uploadId=");
    return switch (request.method()) {
      case "GET" ->
          ScriptedBucket.text(
              200,
              openKeys.stream()
                  .map("<Upload><Key>%s</Key><UploadId>id</UploadId></Upload>"::formatted)
                  .collect(Collectors.joining("", "<List>", "</List>")));
      case "POST" ->
          namesUpload ? ScriptedBucket.error(412, "PreconditionFailed", Map.of()) : begin(key);
      case "DELETE" -> namesUpload ? abort(key) : STORED;
      default -> STORED;
    };
  }

  private Reply begin(String key) {
    openKeys.add(key);
    return fault == Fault.BEGIN_IS_NOT_ANSWERED
        ? FAILED
        : ScriptedBucket.text(200, "<Begun><UploadId>id</UploadId></Begun>");
  }

  private Reply abort(String key) {
    if (fault == Fault.ABORT_FAILS && key.equals(ownKey)) {
      return FAILED;
    }
    openKeys.remove(key);
    return STORED;
  }
}
