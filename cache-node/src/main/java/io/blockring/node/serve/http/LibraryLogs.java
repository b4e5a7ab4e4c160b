package io.blockring.node.serve.http;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.blockring.client.flow.OncePerMinute;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Limits each logger of Netty, Vert.x and gRPC's transport to one warning a minute. These libraries
 * log bad input before anybody has logged in, and do not name its address.
 */
public final class LibraryLogs extends TurboFilter {
  private static final List<String> LIBRARIES = List.of("io.netty", "io.vertx", "io.grpc.netty");

  /** A field, because the JDK forgets a logger that nobody holds. */
  private static final java.util.logging.Logger GRPC =
      java.util.logging.Logger.getLogger("io.grpc.netty");

  private final OncePerMinute warnings = new OncePerMinute(System::nanoTime);

  private LibraryLogs() {}

  /** Applies the limit to the whole process; calling it again begins a new minute. */
  public static synchronized void limit() {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext logback) {
      logback.getTurboFilterList().removeIf(LibraryLogs.class::isInstance);
      logback.addTurboFilter(new LibraryLogs());
    }
    if (GRPC.getUseParentHandlers()) {
      GRPC.setUseParentHandlers(false);
      GRPC.addHandler(new OneLine());
    }
  }

  @Override
  public FilterReply decide(
      Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object[] values,
      Throwable cause) {
    boolean isLimited =
        format != null
            && level.isGreaterOrEqual(Level.WARN)
            && LIBRARIES.stream().anyMatch(logger.getName()::startsWith);
    return isLimited && !warnings.isDue(logger.getName()) ? FilterReply.DENY : FilterReply.NEUTRAL;
  }

  /** Moves gRPC's records into the node's log, without their stack traces. */
  private static final class OneLine extends Handler {
    private static final int MAX_CHARACTERS = 300;
    private final SimpleFormatter formatter = new SimpleFormatter();

    @Override
    public void publish(LogRecord record) {
      String text =
          formatter.formatMessage(record)
              + (record.getThrown() == null ? "" : ": " + record.getThrown());
      String line = text.substring(0, Math.min(text.length(), MAX_CHARACTERS));
      LoggerFactory.getLogger(GRPC.getName()).warn("{}", line.replaceAll("\\p{Cntrl}", "?"));
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
