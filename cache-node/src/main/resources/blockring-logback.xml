<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <!-- One line per event to standard error; containers and systemd keep it. -Dblockring.log.level=DEBUG for more. -->
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX,UTC} %-5level %logger{0} [%thread] %msg%n%ex{full}</pattern>
    </encoder>
  </appender>
  <logger name="com.hazelcast" level="WARN"/>
  <!-- It warns of each broken connection, so strangers could fill the log. -->
  <logger name="com.hazelcast.internal.server.tcp" level="ERROR"/>
  <!-- It warns at each start that we have switched it off. -->
  <logger name="com.hazelcast.spi.impl.operationexecutor.slowoperationdetector" level="ERROR"/>
  <!-- It asks for access to the JDK's internals, which membership does not need. -->
  <logger name="com.hazelcast.instance.impl.HazelcastInstanceFactory" level="ERROR"/>
  <!-- It warns at each clean stop that we end it without a hand-over, but it holds no data. -->
  <logger name="com.hazelcast.instance.impl.Node" level="ERROR"/>
  <logger name="io.netty" level="WARN"/>
  <logger name="io.grpc" level="WARN"/>
  <logger name="software.amazon.awssdk" level="WARN"/>
  <!-- Hadoop warns of each failed request with a stack trace. The origin reports these failures itself. -->
  <logger name="org.apache.hadoop" level="ERROR"/>
  <!-- These libraries log each failure that they throw, and the origin reports it once more. -->
  <logger name="com.azure" level="OFF"/>
  <logger name="com.microsoft.aad" level="OFF"/>
  <logger name="reactor" level="WARN"/>
  <root level="${blockring.log.level:-INFO}">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
