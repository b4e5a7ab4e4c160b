<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.blockring</groupId>
  <artifactId>blockring</artifactId>
  <version>0.4.0</version>
  <packaging>pom</packaging>
  <name>Blockring</name>
  <description>A distributed read cache for the model and dataset files of GPU fleets.</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>

  <!-- What is needed comes first. Three are built at a time: cache-node, the longest, starts as soon as it can. -->
  <modules>
    <module>ring</module>
    <module>cache-client</module>
    <module>origins</module>
    <module>block-store</module>
    <module>warmup</module>
    <module>mirror</module>
    <module>admin-ui</module>
    <module>cache-node</module>
    <module>cache-mount</module>
    <!-- Its folder cannot be called like the launch script. -->
    <module>cachectl-cli</module>
    <module>demo</module>
    <module>benchmarks</module>
    <module>chaos-tests</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.reporting.outputEncoding>UTF-8</project.reporting.outputEncoding>
    <project.build.outputTimestamp>2026-12-30T00:00:00Z</project.build.outputTimestamp>
    <maven.compiler.release>25</maven.compiler.release>

    <!-- Run-time libraries -->
    <aws-sdk.version>2.61.10</aws-sdk.version>
    <azure-storage.version>12.36.3</azure-storage.version>
    <azure-identity.version>1.19.1</azure-identity.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <caffeine.version>3.3.1</caffeine.version>
    <cron-utils.version>9.2.1</cron-utils.version>
    <google-auth.version>1.61.0</google-auth.version>
    <grpc.version>1.86.0</grpc.version>
    <guava.version>33.8.0-jre</guava.version>
    <gson.version>2.15.0</gson.version>
    <h2-mvstore.version>2.6.260</h2-mvstore.version>
    <hazelcast.version>5.7.0</hazelcast.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <jackson.version>2.23.1</jackson.version>
    <jspecify.version>1.0.1</jspecify.version>
    <logback.version>1.6.10</logback.version>
    <lz4.version>1.17.1</lz4.version>
    <micrometer.version>1.18.1</micrometer.version>
    <netty.version>4.2.22.Final</netty.version>
    <picocli.version>4.7.7</picocli.version>
    <protobuf.version>4.37.1</protobuf.version>
    <roaringbitmap.version>2.0.0</roaringbitmap.version>
    <s3proxy.version>4.4.0</s3proxy.version>
    <snakeyaml.version>2.7</snakeyaml.version>
    <slf4j.version>2.0.20</slf4j.version>
    <vertx.version>5.2.5</vertx.version>

    <!-- Tests -->
    <archunit.version>1.5.1</archunit.version>
    <assertj.version>3.27.7</assertj.version>
    <async-profiler.version>4.6</async-profiler.version>
    <jmh.version>1.37</jmh.version>
    <json-schema-validator.version>3.0.9</json-schema-validator.version>
    <playwright.version>1.66.1</playwright.version>
    <!-- JUnit 5 is one of the fixed choices. -->
    <junit.version>5.14.5</junit.version>

    <!-- Build -->
    <errorprone.version>2.54.0</errorprone.version>
    <errorprone.flags>-XepExcludedPaths:.*/target/generated-.* -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true -XepOpt:NullAway:JSpecifyMode=true</errorprone.flags>
    <google-java-format.version>2.0.0</google-java-format.version>
    <nullaway.version>0.14.4</nullaway.version>

    <!-- Flags every Blockring JVM gets: FFM and Netty call native code, Netty and Hazelcast use Unsafe, warm-ups have carriers of their own. -->
    <blockring.jvm.flags>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</blockring.jvm.flags>
    <!-- Of JVMs that run tests. Much new code and little of it hot: the second compiler, threads of a collector and the bytecode verifier would only cost.
         With less room for classes and compiled code, their growth starts full collections.
         MVStore's close asserts that it has dropped old versions, but skips that when a reader ends while its background thread has the lock (H2 issue 3764). No data is lost. -->
    <test.jvm.flags>-da:org.h2.mvstore.MVStore -XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -XX:+UseSerialGC -XX:MetaspaceSize=256m -XX:ReservedCodeCacheSize=240m -Xmx1g -XX:MaxDirectMemorySize=1g --add-opens=java.base/java.lang=ALL-UNNAMED ${blockring.jvm.flags} @{coverage.agent}</test.jvm.flags>
    <!-- Only the profile `long` runs the tests with this tag. -->
    <excludedGroups>long</excludedGroups>
    <!-- The profile `reports` fills this in. -->
    <coverage.agent/>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>software.amazon.awssdk</groupId>
        <artifactId>bom</artifactId>
        <version>${aws-sdk.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.fasterxml.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>

      <dependency><groupId>io.blockring</groupId><artifactId>ring</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.blockring</groupId><artifactId>cache-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.blockring</groupId><artifactId>origins</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.blockring</groupId><artifactId>block-store</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.blockring</groupId><artifactId>cache-mount</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.blockring</groupId><artifactId>warmup</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.blockring</groupId><artifactId>mirror</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.blockring</groupId><artifactId>admin-ui</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.blockring</groupId><artifactId>cache-node</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.blockring</groupId><artifactId>cachectl</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.blockring</groupId><artifactId>demo</artifactId><version>${project.version}</version></dependency>

      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>${protobuf.version}</version></dependency>
      <!-- gRPC and S3Proxy ask for different versions, and the programs of a release share one folder of libraries. -->
      <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>${guava.version}</version></dependency>
      <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>${gson.version}</version></dependency>
      <dependency>
        <groupId>com.azure</groupId>
        <artifactId>azure-storage-common</artifactId>
        <version>${azure-storage.version}</version>
        <!-- Both of Azure's libraries send through origin.remote.Http. Their own client would add 24 MB. -->
        <exclusions><exclusion><groupId>com.azure</groupId><artifactId>azure-core-http-netty</artifactId></exclusion></exclusions>
      </dependency>
      <dependency>
        <groupId>com.azure</groupId>
        <artifactId>azure-identity</artifactId>
        <version>${azure-identity.version}</version>
        <exclusions><exclusion><groupId>com.azure</groupId><artifactId>azure-core-http-netty</artifactId></exclusion></exclusions>
      </dependency>
      <!-- Google's storage SDK has 58 MB, so only its credentials are used. -->
      <dependency>
        <groupId>com.google.auth</groupId>
        <artifactId>google-auth-library-oauth2-http</artifactId>
        <version>${google-auth.version}</version>
        <exclusions><exclusion><groupId>org.apache.httpcomponents</groupId><artifactId>*</artifactId></exclusion></exclusions>
      </dependency>
      <dependency><groupId>io.vertx</groupId><artifactId>vertx-core</artifactId><version>${vertx.version}</version></dependency>
      <dependency><groupId>com.hazelcast</groupId><artifactId>hazelcast</artifactId><version>${hazelcast.version}</version></dependency>
      <dependency><groupId>com.h2database</groupId><artifactId>h2-mvstore</artifactId><version>${h2-mvstore.version}</version></dependency>
      <dependency><groupId>org.roaringbitmap</groupId><artifactId>RoaringBitmap</artifactId><version>${roaringbitmap.version}</version></dependency>
      <dependency><groupId>com.github.ben-manes.caffeine</groupId><artifactId>caffeine</artifactId><version>${caffeine.version}</version></dependency>
      <dependency><groupId>com.cronutils</groupId><artifactId>cron-utils</artifactId><version>${cron-utils.version}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>at.yawk.lz4</groupId><artifactId>lz4-java</artifactId><version>${lz4.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcprov-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcutil-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>${hdrhistogram.version}</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>org.yaml</groupId><artifactId>snakeyaml</artifactId><version>${snakeyaml.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
      <dependency>
        <!-- The tests give it JSON without dates, so it needs no parser of YAML or of times. -->
        <groupId>com.networknt</groupId>
        <artifactId>json-schema-validator</artifactId>
        <version>${json-schema-validator.version}</version>
        <exclusions>
          <exclusion><groupId>tools.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId></exclusion>
          <exclusion><groupId>com.ethlo.time</groupId><artifactId>itu</artifactId></exclusion>
        </exclusions>
      </dependency>
      <dependency><groupId>com.microsoft.playwright</groupId><artifactId>playwright</artifactId><version>${playwright.version}</version></dependency>
      <dependency>
        <!-- Only the file-system blob store is used: the cloud back ends and their conflicting jars stay out. -->
        <groupId>org.gaul</groupId>
        <artifactId>s3proxy</artifactId>
        <version>${s3proxy.version}</version>
        <exclusions>
          <exclusion><groupId>com.google.cloud</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>com.azure</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>com.github.openstack4j.core</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>com.github.openstack4j.core.connectors</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>org.apache.sshd</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>ch.qos.logback</groupId><artifactId>*</artifactId></exclusion>
          <exclusion><groupId>args4j</groupId><artifactId>args4j</artifactId></exclusion>
        </exclusions>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <!-- Only the compiler reads @GuardedBy, so a release does not ship this. -->
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_annotations</artifactId><version>${errorprone.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <!-- For .mvn/test. -->
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-console</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-javadoc-plugin</artifactId><version>3.12.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-source-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin>
          <!-- `./mvnw -q spotless:apply` rewrites the sources. Every other build only checks them. -->
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <lineEndings>UNIX</lineEndings>
            <java>
              <includes>
                <include>src/**/*.java</include>
                <!-- These programs belong to no module. -->
                <include>.ci/*.java</include>
                <include>chaos-tests/mutants/*.java</include>
                <include>packaging/**/*.java</include>
              </includes>
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
                <reorderImports>true</reorderImports>
              </googleJavaFormat>
            </java>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <showWarnings>true</showWarnings>
            <parameters>true</parameters>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <!-- Many tests wait for time-outs and members, but each further process loads all classes again. -->
            <forkCount>2</forkCount>
            <!-- The same order on every file system. -->
            <runOrder>alphabetical</runOrder>
            <argLine>${test.jvm.flags}</argLine>
            <trimStackTrace>false</trimStackTrace>
            <!-- For names of files, as in the launch scripts. -->
            <environmentVariables><LC_ALL>C.UTF-8</LC_ALL></environmentVariables>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <forkCount>2</forkCount>
            <runOrder>alphabetical</runOrder>
            <argLine>${test.jvm.flags}</argLine>
            <trimStackTrace>false</trimStackTrace>
            <!-- For names of files, as in the launch scripts. -->
            <environmentVariables><LC_ALL>C.UTF-8</LC_ALL></environmentVariables>
          </configuration>
          <executions>
            <execution><goals><goal>integration-test</goal><goal>verify</goal></goals></execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>5.1.14</version>
          <configuration>
            <protoc>${protobuf.version}</protoc>
            <plugins>
              <plugin kind="binary-maven">
                <groupId>io.grpc</groupId>
                <artifactId>protoc-gen-grpc-java</artifactId>
                <version>${grpc.version}</version>
                <options>@generated=omit</options>
              </plugin>
            </plugins>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>

  <profiles>
    <profile>
      <!-- -Dquick builds the programs only, as ./cachectl does: no tests and no checks. -->
      <id>quick</id>
      <activation><property><name>quick</name></property></activation>
      <properties><maven.test.skip>true</maven.test.skip></properties>
    </profile>
    <profile>
      <!-- -Dlong runs every test, and Error Prone reads the tests. Some tests take more inputs with this property. -->
      <id>long</id>
      <activation><property><name>long</name></property></activation>
      <properties><excludedGroups/></properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <!-- Tests get only the errors, because the warnings double the time of compiling. A test may read a field without its lock. -->
                <id>default-testCompile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <arg>-Xplugin:ErrorProne ${errorprone.flags} -XepDisableAllWarnings -Xep:GuardedBy:OFF</arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <id>checks</id>
      <activation><property><name>!quick</name></property></activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgs>
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
                <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
                <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
              </annotationProcessorPaths>
            </configuration>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <failOnWarning>true</failOnWarning>
                  <compilerArgs combine.children="append">
                    <arg>
                      -Xplugin:ErrorProne ${errorprone.flags}
                      <!-- Our records carry arrays of bytes, and nobody compares those records. -->
                      -Xep:ArrayRecordComponent:OFF
                      <!-- Counters lie in arrays by ordinal, so that counting needs no look-up. -->
                      -Xep:EnumOrdinal:OFF
                      <!-- Each write and close of Netty returns a future, and its pipeline hears of the failures. -->
                      -Xep:FutureReturnValueIgnored:OFF
                      <!-- It cannot tell that a lambda or a List.of is immutable. -->
                      -Xep:ImmutableEnumChecker:OFF
                      <!-- A long text reads better under a name than inside a method. -->
                      -Xep:InlineFormatString:OFF
                      <!-- A comment may explain only a parameter, where a summary would repeat the signature. -->
                      -Xep:MissingSummary:OFF
                      <!-- It asks for Guava's Splitter, and our code does not use Guava. -->
                      -Xep:StringSplitter:OFF
                    </arg>
                  </compilerArgs>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-enforcer-plugin</artifactId>
            <version>3.8.0</version>
            <executions>
              <execution>
                <id>pinned-and-allowed</id>
                <goals><goal>enforce</goal></goals>
                <configuration>
                  <rules>
                    <requireJavaVersion>
                      <version>[25,26)</version>
                      <message>Blockring needs a JDK 25. ./mvnw finds or downloads one.</message>
                    </requireJavaVersion>
                    <requireMavenVersion>
                      <version>[3.10,)</version>
                      <message>Blockring needs Maven 3.10 or later. ./mvnw downloads it.</message>
                    </requireMavenVersion>
                    <bannedDependencies>
                      <excludes>
                        <exclude>org.lz4:*</exclude>
                        <exclude>io.grpc:grpc-netty-shaded</exclude>
                        <exclude>net.jqwik:*</exclude>
                      </excludes>
                      <message>org.lz4 is discontinued (use at.yawk.lz4); shaded Netty hides its version from the one BOM.</message>
                    </bannedDependencies>
                    <dependencyConvergence>
                      <includes><include>com.google.guava:guava</include></includes>
                    </dependencyConvergence>
                    <!-- Advisories that we have met. This list needs no network and finds nothing new: .ci/vulnerabilities does. -->
                    <bannedDependencies>
                      <excludes>
                        <!-- GHSA-72hv-8253-57qq, GHSA-r7wm-3cxj-wff9 -->
                        <exclude>com.fasterxml.jackson.core:jackson-core:(,2.21.4),[2.22.0]</exclude>
                        <!-- CVE-2026-54512 to CVE-2026-54515 -->
                        <exclude>com.fasterxml.jackson.core:jackson-databind:(,2.21.5),[2.22.0]</exclude>
                        <!-- CVE-2026-107725, CVE-2026-107726 -->
                        <exclude>com.hazelcast:hazelcast:(,5.7.0)</exclude>
                      </excludes>
                      <message>This version has a known vulnerability. The root pom.xml names the advisory.</message>
                    </bannedDependencies>
                  </rules>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-failsafe-plugin</artifactId>
          </plugin>
          <plugin>
            <groupId>com.diffplug.spotless</groupId>
            <artifactId>spotless-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>check-format</id>
                <phase>validate</phase>
                <goals><goal>check</goal></goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- `./mvnw verify -Preports` writes each module's coverage to target/site/jacoco and its Javadoc to target/reports/apidocs. -->
      <id>reports</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <version>0.8.16</version>
            <configuration>
              <excludes><exclude>io/blockring/wire/**</exclude></excludes>
            </configuration>
            <executions>
              <execution>
                <id>measure-coverage</id>
                <goals><goal>prepare-agent</goal></goals>
                <configuration>
                  <propertyName>coverage.agent</propertyName>
                  <includes><include>io.blockring.*</include></includes>
                </configuration>
              </execution>
              <execution><id>report-coverage</id><goals><goal>report</goal></goals></execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-javadoc-plugin</artifactId>
            <configuration>
              <!-- A dead link fails the report, also in the comment of a private member. A missing comment does not. -->
              <doclint>all,-missing</doclint>
              <show>private</show>
              <excludePackageNames>io.blockring.wire:io.blockring.wire.*</excludePackageNames>
              <quiet>true</quiet>
            </configuration>
            <executions>
              <execution><id>report-javadoc</id><phase>verify</phase><goals><goal>javadoc-no-fork</goal></goals></execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
