<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.blockring</groupId>
    <artifactId>blockring</artifactId>
    <version>0.3.0-SNAPSHOT</version>
  </parent>
  <artifactId>cache-client</artifactId>
  <name>Blockring: cache-client</name>
  <description>What an application needs to read from a cluster.</description>

  <properties>
    <!-- Applications depend on this module. Its tests use the JDK that builds it. -->
    <maven.compiler.release>21</maven.compiler.release>
    <maven.compiler.testRelease>25</maven.compiler.testRelease>
  </properties>

  <dependencies>
    <!-- Only for ContextFile. -->
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><optional>true</optional></dependency>
    <dependency><groupId>io.blockring</groupId><artifactId>ring</artifactId></dependency>
    <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId></dependency>
    <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-inprocess</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-netty</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-protobuf</artifactId></dependency>
    <dependency><groupId>io.grpc</groupId><artifactId>grpc-stub</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- TlsEngines uses BoringSSL if the application adds netty-tcnative-boringssl-static. -->
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-classes</artifactId><optional>true</optional></dependency>
    <!-- Only CertificateAuthority needs it, for cachectl ca. -->
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><optional>true</optional></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>io.github.ascopes</groupId>
        <artifactId>protobuf-maven-plugin</artifactId>
        <executions><execution><goals><goal>generate</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <archive><manifestEntries><Automatic-Module-Name>io.blockring.client</Automatic-Module-Name></manifestEntries></archive>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The jars with the sources and with the public API's Javadoc. A release is a quick build that names this profile. -->
      <id>library</id>
      <activation><property><name>!quick</name></property></activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-source-plugin</artifactId>
            <executions><execution><goals><goal>jar-no-fork</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions>
              <execution>
                <id>public-api</id>
                <goals><goal>jar</goal></goals>
                <configuration>
                  <sourcepath>${project.build.sourceDirectory}</sourcepath>
                  <sourceFileIncludes><include>io/blockring/client/api/*.java</include></sourceFileIncludes>
                  <!-- Javadoc finds the internal types in the jar, and need not parse their sources. -->
                  <additionalDependencies>
                    <additionalDependency><groupId>io.blockring</groupId><artifactId>cache-client</artifactId><version>${project.version}</version></additionalDependency>
                  </additionalDependencies>
                  <outputDirectory>${project.build.directory}/public-api</outputDirectory>
                  <show>public</show>
                  <doclint>all,-missing</doclint>
                  <!-- The jar is no module, and its siblings have no Javadoc to link to. -->
                  <legacyMode>true</legacyMode>
                  <detectOfflineLinks>false</detectOfflineLinks>
                  <additionalJOptions><option>-J-XX:TieredStopAtLevel=1</option></additionalJOptions>
                  <bottom>Apache License 2.0</bottom>
                  <quiet>true</quiet>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
