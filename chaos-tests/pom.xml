<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.blockring</groupId>
    <artifactId>blockring</artifactId>
    <version>0.4.0</version>
  </parent>
  <artifactId>chaos-tests</artifactId>
  <name>Blockring: chaos-tests</name>
  <description>Whole-cluster tests with real processes.</description>

  <dependencies>
    <dependency><groupId>io.blockring</groupId><artifactId>demo</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.blockring</groupId><artifactId>cache-mount</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.microsoft.playwright</groupId><artifactId>playwright</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <!-- Tests call the S3 port as applications do, with the usual client of the SDK. -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- One process has the shared stage; junit-platform.properties gives it three threads. -->
          <forkCount>1</forkCount>
          <argLine>${test.jvm.flags} -Xmx2g -XX:MaxDirectMemorySize=2g</argLine>
          <environmentVariables>
            <!-- The console is tested in the system's Chromium; nothing is downloaded. -->
            <PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD>1</PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD>
          </environmentVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

</project>
