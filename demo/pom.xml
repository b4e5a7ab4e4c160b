<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.blockring</groupId>
    <artifactId>blockring</artifactId>
    <version>0.4.0</version>
  </parent>
  <artifactId>demo</artifactId>
  <name>Blockring: demo</name>
  <description>Sample files, an embedded bucket and a cluster of processes: the main job in one command, and what tests and benchmarks start.</description>

  <dependencies>
    <dependency><groupId>io.blockring</groupId><artifactId>cache-node</artifactId></dependency>
    <dependency><groupId>io.blockring</groupId><artifactId>cachectl</artifactId></dependency>
    <dependency><groupId>org.gaul</groupId><artifactId>s3proxy</artifactId></dependency>
    <dependency><groupId>io.blockring</groupId><artifactId>cache-mount</artifactId><scope>runtime</scope></dependency>
  </dependencies>

  <build>
    <finalName>demo</finalName>
    <plugins>
      <!-- Starts without Maven: java -jar target/demo.jar, whose manifest names the jars in target/lib. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive>
            <manifest>
              <mainClass>io.blockring.demo.Demo</mainClass>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
            </manifest>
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
