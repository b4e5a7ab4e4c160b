<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.blockring</groupId>
    <artifactId>blockring</artifactId>
    <version>0.4.0</version>
  </parent>
  <artifactId>cache-node</artifactId>
  <name>Blockring: cache-node</name>
  <description>The daemon: membership and cluster state, fills, ports.</description>

  <dependencies>
    <dependency><groupId>io.blockring</groupId><artifactId>origins</artifactId></dependency>
    <dependency><groupId>io.blockring</groupId><artifactId>block-store</artifactId></dependency>
    <dependency><groupId>io.blockring</groupId><artifactId>warmup</artifactId></dependency>
    <dependency><groupId>io.blockring</groupId><artifactId>mirror</artifactId></dependency>
    <dependency><groupId>io.blockring</groupId><artifactId>admin-ui</artifactId></dependency>
    <dependency><groupId>com.hazelcast</groupId><artifactId>hazelcast</artifactId></dependency>
    <dependency><groupId>com.h2database</groupId><artifactId>h2-mvstore</artifactId></dependency>
    <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId></dependency>
    <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId></dependency>
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-databind</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.networknt</groupId><artifactId>json-schema-validator</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.gaul</groupId><artifactId>s3proxy</artifactId><scope>test</scope></dependency>
    <!-- Tests call the S3 port as applications do, with the usual client of the SDK. -->
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <finalName>cache-node</finalName>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- One more than elsewhere, because no other module is built meanwhile. -->
          <forkCount>3</forkCount>
        </configuration>
      </plugin>
      <!-- Starts without Maven: java -jar target/cache-node.jar, whose manifest names the jars in target/lib. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <mainClass>io.blockring.node.Node</mainClass>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
              <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
            </manifest>
            <!-- For the nice threads of ADR 0019. -->
            <manifestEntries><Add-Opens>java.base/java.lang</Add-Opens></manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>libraries-beside-the-jar</id>
            <phase>package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
