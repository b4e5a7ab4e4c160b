<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.blockring</groupId>
    <artifactId>blockring</artifactId>
    <version>0.4.0</version>
  </parent>
  <artifactId>admin-ui</artifactId>
  <name>Blockring: admin-ui</name>
  <description>The web console: files as the browser gets them, nothing to build.</description>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory></resource>
      <!-- The console links to these pages, and a cluster may have no way to the internet. -->
      <resource>
        <directory>../docs/operate</directory>
        <targetPath>io/blockring/ui</targetPath>
        <includes><include>outage.md</include><include>runbook.md</include><include>warmup.md</include></includes>
      </resource>
    </resources>
  </build>
</project>
