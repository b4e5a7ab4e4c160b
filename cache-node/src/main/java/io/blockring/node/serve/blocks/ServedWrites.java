package io.blockring.node.serve.blocks;

import io.blockring.node.write.WriteBytes;
import io.blockring.node.write.WriteProgress;
import io.blockring.node.write.WriteService;
import io.blockring.wire.v1.WriteReply;

/** Carries out the writes that come to the block port: see {@link WriteService#write}. */
@FunctionalInterface
public interface ServedWrites {
  WriteReply write(WriteService.Caller caller, WriteBytes bytes, WriteProgress progress);
}
