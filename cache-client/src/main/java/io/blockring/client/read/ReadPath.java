package io.blockring.client.read;

import io.blockring.client.names.BlockRange;
import java.io.IOException;
import java.util.List;
import java.util.StringJoiner;

/**
 * The order in which Blockring looks for bytes, in one method. Nodes, the Java client and the mount
 * read through it; they differ in the list of tiers that they give it.
 */
public final class ReadPath {
  private ReadPath() {}

  /**
   * Asks one tier after the other for the bytes that are still missing. A tier that lacks them, or
   * breaks off, is a reason to ask the next. A version that is gone, a cluster that is busy and a
   * bucket in trouble are answers: another tier would only repeat the question.
   *
   * @param tiers nearest first
   * @return {@link Answer.Complete}, the answer that ended the search, or a failure that lists what
   *     each tier answered
   * @throws IOException only what the sink throws: the reader is gone
   */
  public static Answer read(List<Tier> tiers, BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    CountedSink counted = CountedSink.of(sink);
    long before = counted.delivered();
    // Only a failure calls setEmptyValue, in which the JVM links a method anew at each call.
    StringJoiner refusals = new StringJoiner("; ", " (", ")");
    for (Tier tier : tiers) {
      if (scope.isExpired()) {
        String late = ": the deadline passed before " + tier.name() + " was asked";
        return new Answer.Failed(range + late + refusals.setEmptyValue(""));
      }
      BlockRange missing = range.after((int) (counted.delivered() - before));
      Answer answer = tier.source().read(missing, counted, scope);
      long delivered = counted.delivered() - before;
      if (delivered == range.length()) {
        return answer instanceof Answer.Complete ? answer : new Answer.Complete();
      }
      switch (answer) {
        case Answer.Complete complete ->
            refusals.add(tier.name() + ": said all, sent " + delivered + " bytes");
        case Answer.Absent absent -> refusals.add(tier.name() + ": " + absent.reason());
        case Answer.Failed failed -> refusals.add(tier.name() + ": " + failed.reason());
        case Answer.Changed _, Answer.Busy _, Answer.OriginTrouble _ -> {
          return answer;
        }
      }
    }
    return new Answer.Failed(range + ": nobody has it" + refusals.setEmptyValue(""));
  }
}
