package io.blockring.mount.kernel;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One channel to the kernel: requests come out of it, their answers go back into the same one. One
 * thread receives; any thread answers.
 */
public interface KernelChannel {

  /**
   * Waits for a request.
   *
   * @return null when the file system is unmounted
   */
  @Nullable FuseRequest receive() throws IOException;

  /**
   * Answers with what remains of these buffers, one after the other.
   *
   * @param errno one of {@link Errno}, or 0. A notice has the request 0, and its negated code here
   * @return false when the kernel no longer waits; the caller must then undo what the reply gave,
   *     such as a handle
   */
  boolean reply(long unique, int errno, ByteBuffer... pieces) throws IOException;
}
