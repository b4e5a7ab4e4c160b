<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} %msg%n</pattern></encoder>
  </appender>
  <!-- Its tests damage hundreds of files on purpose. -->
  <logger name="io.blockring.node.cluster.state.StateFile" level="ERROR"/>
  <logger name="com.hazelcast.internal.server.tcp" level="ERROR"/>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
