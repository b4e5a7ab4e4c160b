package io.blockring.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class FirstStartTest {
  @Test
  void a_node_without_a_volume_says_how_to_add_one(@TempDir Path folder) throws Exception {
    Logger log = (Logger) LoggerFactory.getLogger(RunningNode.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    log.addAppender(lines);
    try {
      new TestedNode(folder).close();
    } finally {
      log.detachAppender(lines);
    }

    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.contains("no volume") && line.contains("--volumes.NAME.origin.url"));
  }
}
