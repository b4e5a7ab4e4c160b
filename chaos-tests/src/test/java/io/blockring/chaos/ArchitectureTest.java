package io.blockring.chaos;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.conditions.ArchConditions.be;
import static com.tngtech.archunit.lang.conditions.ArchConditions.have;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noConstructors;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noFields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMethods;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaConstructor;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaPackage;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.CompositeArchRule;
import com.tngtech.archunit.library.Architectures.LayeredArchitecture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/**
 * The product keeps the rules of docs/ARCHITECTURE.md. Each test also sees its rule fail on the
 * classes that break it on purpose, which lie in the packages called {@code wrong}. Changing a rule
 * takes an ADR; ADR 0049 has the reasons.
 */
class ArchitectureTest {
  private static final String OURS = "io.blockring.";

  /** What each module may use of our code besides itself. The package wire is generated. */
  private static final Map<String, List<String>> ARROWS =
      Map.of(
          "ring", List.of(),
          "client", List.of("ring", "wire"),
          "store",
              List.of(
                  "client.names",
                  "client.read.StoredBytes",
                  "client.read.ByteBudget",
                  "client.flow",
                  "client.host",
                  "client.units",
                  "client.credentials"),
          "origin", List.of("client", "ring", "wire"), // A writer takes the CopySource of a mount.
          "mirror", List.of("origin", "client", "ring", "wire"),
          "warmup", List.of("origin", "client", "ring", "wire"),
          "ui", List.of(),
          "cachectl", List.of("client.credentials", "client.host", "client.units"),
          "mount", List.of("client", "ring", "wire"),
          "node", List.of("ui", "warmup", "mirror", "origin", "store", "client", "ring", "wire"));

  /** The packages below the node's wiring. Each may use only those that follow it. */
  private static final List<String> NODE_LAYERS =
      List.of(
          "admin", "serve", "warm", "write", "read", "metadata", "volumes", "cluster", "config");

  /** The same below the commands of a mount. */
  private static final List<String> MOUNT_LAYERS =
      List.of("csi", "serve", "staging", "filecache", "tree", "kernel");

  /** The only places that may use a library: packages with all below them, or single classes. */
  private static final Map<String, List<String>> HOMES =
      Map.ofEntries(
          entry("com.hazelcast", List.of("node.cluster.membership")),
          entry("software.amazon.awssdk", List.of("origin.s3")),
          entry("com.azure", List.of("origin.azure")),
          entry("reactor", List.of("origin.azure")),
          entry("com.google.auth", List.of("origin.gcs")),
          entry(
              "io.grpc",
              List.of(
                  "client.cluster",
                  "node.serve.control",
                  "mount.csi", // The wiring makes an array of the services.
                  "node.Ports")),
          entry("io.vertx", List.of("node.admin.http")),
          entry(
              "io.netty",
              List.of(
                  "client.peer",
                  "node.serve.blocks",
                  // See ADR 0067.
                  "origin.remote",
                  // Only its pool of buffers. See ADR 0065.
                  "mount.serve.SmallFiles",
                  // See ADR 0030.
                  "client.cluster.TokenNegotiator",
                  // See ADR 0054.
                  "node.serve.http",
                  "node.admin.http.HttpServers",
                  // See ADR 0039.
                  "node.serve.s3",
                  "node.serve.hub",
                  // gRPC needs Netty's channel for a Unix socket. See ADR 0043.
                  "mount.csi.CsiPlugin",
                  // gRPC takes the version and the sessions of TLS only from Netty's settings.
                  "node.serve.control.ControlServer",
                  "client.cluster.ControlChannels")),
          entry("io.micrometer", List.of("node.admin.metrics")),
          entry("net.jpountz", List.of("store")),
          entry("org.bouncycastle", List.of("client.credentials.CertificateAuthority")),
          entry("org.h2", List.of("node.metadata.PageStore")),
          entry(
              "java.lang.foreign", List.of("node.warm.Background", "store.disk", "mount.kernel")));

  private static final int MAX_NODE_PACKAGES = 10;
  private static final int MAX_PARAMETERS = 7;

  private static final JavaClasses PRODUCT =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .withImportOption(file -> !file.contains("-tests.jar"))
          .withImportOption(file -> !file.contains("io/blockring/wire/"))
          .withImportOption(file -> !file.contains("io/blockring/demo/"))
          .importPackages("io.blockring");

  private static final JavaClasses WRONG =
      new ClassFileImporter()
          .withImportOption(file -> !file.contains("io/blockring/chaos/"))
          .importPath("target/test-classes");

  @Test
  void the_rules_see_every_module_and_know_its_arrows() {
    assertThat(PRODUCT.stream().map(type -> type.getName().split("\\.", -1)[2]).distinct())
        .containsExactlyInAnyOrderElementsOf(ARROWS.keySet());
  }

  @Test
  void modules_use_each_other_only_along_the_arrows() {
    List<ArchRule> rules = new ArrayList<>();
    ARROWS.forEach((module, allowed) ->
        rules.add(
            noClasses()
                .that(areIn(module))
                .should()
                .dependOnClassesThat(
                    resideInAPackage(OURS + ".").and(not(areIn(module).or(areIn(allowed)))))));
    check(
        CompositeArchRule.of(rules),
        "RingThatNeedsTheNode",
        "client.util.Helper",
        "StoreThatNeedsTheNode",
        "OriginThatNeedsTheNode",
        "MirrorThatNeedsTheNode",
        "WarmupThatNeedsTheDemo",
        "ConsoleThatNeedsTheNode",
        "CommandThatNeedsTheClient",
        "MountThatNeedsTheNode",
        "PortWithEveryLibrary");
  }

  @Test
  void the_packages_of_the_node_use_only_those_below_them() {
    check(order("node", NODE_LAYERS), "ReadThatNeedsAPort.port", "PackageWithoutALayer");
  }

  @Test
  void the_packages_of_the_mount_use_only_those_below_them() {
    check(order("mount", MOUNT_LAYERS), "TreeThatNeedsStaging.part", "MountThatNeedsTheNode");
  }

  private static ArchRule order(String module, List<String> packages) {
    LayeredArchitecture layers =
        layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            .withOptionalLayers(true)
            .ensureAllClassesAreContainedInArchitectureIgnoring(not(areIn(module)))
            .layer("wiring")
            .definedBy(OURS + module)
            .whereLayer("wiring")
            .mayNotBeAccessedByAnyLayer();
    List<String> above = new ArrayList<>(List.of("wiring"));
    for (String layer : packages) {
      layers =
          layers
              .layer(layer)
              .definedBy(OURS + module + "." + layer + "..")
              .whereLayer(layer)
              .mayOnlyBeAccessedByLayers(above.toArray(String[]::new));
      above.add(layer);
    }
    return layers;
  }

  @Test
  void the_node_has_few_packages() {
    assertThat(PRODUCT.getPackage(OURS + "node").getSubpackages())
        .extracting(JavaPackage::getRelativeName)
        .hasSizeLessThanOrEqualTo(MAX_NODE_PACKAGES);
  }

  /** Each package is a slice of its own. The planted circle is one of a package with its child. */
  @Test
  void packages_need_each_other_in_no_circle() {
    check(slices().matching(OURS + "(**)").should().beFreeOfCycles(), "PartOfAPort");
  }

  @Test
  void only_the_port_of_its_protocol_knows_a_kind_of_origin() {
    check(
        noClasses()
            .that(not(areIn("origin", "node.serve.s3", "node.serve.hub")))
            .should()
            .dependOnClassesThat(
                resideInAPackage(OURS + "origin.*..").and(not(areIn("origin.providers")))),
        "ReadThatKnowsItsOrigin");
  }

  @Test
  void each_library_stays_in_its_home() {
    HOMES.forEach((library, homes) ->
        check(
            noClasses()
                .that(not(areIn(homes)))
                .should()
                .dependOnClassesThat(resideInAPackage(library + "..")),
            library));
  }

  @Test
  void the_public_api_shows_no_internal_type() {
    check(
        noClasses()
            .that(areIn("client.api"))
            .and()
            .arePublic()
            .should(have(describe("an internal type in a signature", ArchitectureTest::leaks))),
        "ApiThatLeaks");
  }

  @Test
  void the_name_of_a_package_says_what_it_holds() {
    check(
        noClasses()
            .should(
                be(
                    resideInAnyPackage(
                        "..util..",
                        "..common..",
                        "..impl..",
                        "..base..",
                        "..manager..",
                        "..helper.."))),
        "client.util.Helper");
  }

  @Test
  void every_package_is_null_marked() {
    DescribedPredicate<JavaClass> marked =
        describe(
            "in a @NullMarked package",
            type -> type.getPackage().isAnnotatedWith(NullMarked.class));
    check(classes().should(be(marked)), "client.util.Helper");
  }

  @Test
  void only_the_limits_count_processors() {
    check(
        noClasses()
            .that(areIn("node", "warmup", "mirror", "origin", "store", "client", "mount"))
            .and()
            .doNotHaveFullyQualifiedName(OURS + "client.flow.HostShare")
            .should()
            .accessTargetWhere(
                describe(
                    "it counts processors", use -> use.getName().equals("availableProcessors")))
            .because("one rule sizes every pool; see HostShare and LimitSettings.Pool"),
        "PortThatCountsProcessors");
  }

  @Test
  void a_constructor_takes_few_parameters() {
    DescribedPredicate<JavaConstructor> tooMany =
        describe("more than " + MAX_PARAMETERS + " parameters", ArchitectureTest::isTooLong);
    // Cluster is the one exception. Let it go, and add no other.
    check(
        noConstructors()
            .that()
            .areNotDeclaredIn(OURS + "node.cluster.membership.Cluster")
            .should(have(tooMany)),
        "RingOfManyParts");
  }

  @Test
  void no_setter_completes_what_a_constructor_returned() {
    DescribedPredicate<JavaMethod> setter =
        describe("a setter of something to call", ArchitectureTest::isSetter);
    // A Retry is no part of a node. It is made for one call, and its options follow in a chain.
    // A connection is complete without an exchange, and gets a new one with each request.
    check(
        noMethods()
            .that()
            .areNotDeclaredIn(OURS + "client.flow.Retry")
            .and()
            .haveFullNameNotMatching(".*\\.HttpConnection\\.begin\\(.*")
            .should(be(setter)),
        "PortThatIsCompletedLater.onClose");
  }

  @Test
  void a_bound_is_called_max() {
    check(noFields().should().haveNameStartingWith("MOST_"), "MOST_PARTS");
  }

  /** Checks that the product keeps a rule, and that the rule finds each planted violation. */
  private static void check(ArchRule rule, String... planted) {
    List<String> found = rule.evaluate(WRONG).getFailureReport().getDetails();
    assertThat(String.join("\n", found)).contains(planted);
    rule.check(PRODUCT);
  }

  private static DescribedPredicate<JavaClass> areIn(String... places) {
    return areIn(List.of(places));
  }

  /** Matches the classes in some of our packages or classes, and all that lie below those. */
  private static DescribedPredicate<JavaClass> areIn(List<String> places) {
    return describe(
        "are in " + places,
        type -> {
          String name = type.getBaseComponentType().getName().replace('$', '.') + ".";
          return places.stream().anyMatch(place -> name.startsWith(OURS + place + "."));
        });
  }

  private static boolean leaks(JavaClass type) {
    return Stream.concat(
            type.getAllClassesSelfIsAssignableTo().stream(),
            type.getMembers().stream()
                .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
                .flatMap(member -> member.getAllInvolvedRawTypes().stream()))
        .anyMatch(not(resideInAnyPackage("java..", OURS + "client.api..")));
  }

  /** Records may be long, and the parameters that the compiler adds do not count. */
  private static boolean isTooLong(JavaConstructor constructor) {
    return !constructor.getOwner().isRecord()
        && constructor.getRawParameterTypes().size() > MAX_PARAMETERS
        && Stream.of(constructor.reflect().getParameters())
                .filter(parameter -> !parameter.isSynthetic() && !parameter.isImplicit())
                .count()
            > MAX_PARAMETERS;
  }

  /**
   * Tells whether a method only gives its object something to call, which the constructor should
   * have got. Plain values may change during an object's life.
   */
  private static boolean isSetter(JavaMethod method) {
    return !method.getRawParameterTypes().isEmpty()
        && !method.getModifiers().contains(JavaModifier.SYNTHETIC)
        && method.getCallsFromSelf().stream()
            .allMatch(call -> call.isDeclaredInLambda() || call.getName().equals("requireNonNull"))
        && method.getFieldAccesses().stream()
            .filter(access -> access.getAccessType() == JavaFieldAccess.AccessType.SET)
            .filter(access -> !access.isDeclaredInLambda())
            .anyMatch(access -> isCallable(access.getTarget().getRawType()));
  }

  private static boolean isCallable(JavaClass type) {
    return type.getPackageName().equals("java.util.function")
        || type.isEquivalentTo(Runnable.class)
        || (type.getName().startsWith(OURS) && type.isInterface());
  }
}
