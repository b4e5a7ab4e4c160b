<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.blockring</groupId>
    <artifactId>blockring</artifactId>
    <version>0.4.0</version>
  </parent>
  <artifactId>benchmarks</artifactId>
  <name>Blockring: benchmarks</name>
  <description>JMH and side-by-side load runs.</description>

  <dependencies>
    <dependency><groupId>io.blockring</groupId><artifactId>demo</artifactId></dependency>
    <dependency><groupId>io.blockring</groupId><artifactId>cache-mount</artifactId></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId></dependency>
    <dependency><groupId>tools.profiler</groupId><artifactId>async-profiler</artifactId><version>${async-profiler.version}</version><scope>runtime</scope></dependency>
  </dependencies>

</project>
