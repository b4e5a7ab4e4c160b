<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.blockring</groupId>
    <artifactId>blockring</artifactId>
    <version>0.4.0</version>
  </parent>
  <artifactId>cache-client</artifactId>
  <name>Blockring: cache-client</name>
  <description>What an application needs to read from a cluster.</description>

  <properties>
    <!-- When the jars of sources and Javadoc are built. `verify` does not wait for them, and a release sets `package`. -->
    <library.phase>install</library.phase>
  </properties>

  <dependencies>
    <!-- Only for ContextFile. -->
    <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><optional>true</optional></dependency>
    <dependency><groupId>io.blockring</groupId><artifactId>ring</artifactId></dependency>
    <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId></dependency>
    <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId></dependency>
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
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-source-plugin</artifactId>
        <executions><execution><phase>${library.phase}</phase><goals><goal>jar-no-fork</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-javadoc-plugin</artifactId>
        <executions>
          <execution>
            <id>public-api</id>
            <phase>${library.phase}</phase>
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
      <plugin>
        <!-- The default execution would come before the two jars above. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-install-plugin</artifactId>
        <version>3.2.0</version>
        <executions>
          <execution><id>default-install</id><phase>none</phase></execution>
          <execution><id>install-all-jars</id><goals><goal>install</goal></goals></execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
