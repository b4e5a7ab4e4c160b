import java.io.IOException;
import java.lang.classfile.Annotation;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MethodRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.constantpool.Utf8Entry;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.reflect.AccessFlag;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The rules of docs/ARCHITECTURE.md over the compiled classes of one module: `java .mvn/Rules.java
 * ring/target/classes` prints each class that breaks one, a line each. Every module's tests run it;
 * it needs the JDK only. Changing a rule takes an ADR.
 */
final class Rules {
  private static final String OURS = "io.blockring.";

  /** Compiled from the .proto files. */
  private static final String GENERATED = "io.blockring.wire";

  /** What each module may need of ours besides itself. */
  private static final Map<String, List<String>> ARROWS =
      Map.of(
          "ring", List.of(),
          "client", List.of("ring", "wire"),
          "mount", List.of("client", "ring", "wire.csi"),
          "warmup", List.of("client", "ring", "wire"),
          "mirror", List.of("client", "ring", "wire"),
          "ui", List.of(),
          "node", List.of("ui", "warmup", "mirror", "client", "ring", "wire"),
          "cachectl", List.of("client.credentials"));

  /** One library, one home: packages with those below them, or single classes. */
  private static final Map<String, List<String>> HOMES =
      Map.of(
          "com.hazelcast", List.of("io.blockring.node.membership"),
          "software.amazon.awssdk", List.of("io.blockring.client.origin.s3"),
          "io.grpc",
              List.of(
                  "io.blockring.client.cluster",
                  "io.blockring.node.control",
                  "io.blockring.mount.csi",
                  // It makes an array of the services there.
                  "io.blockring.node.Listeners"),
          "io.vertx",
              List.of("io.blockring.node.http.admin", "io.blockring.node.admin.http.HttpServers"),
          "io.netty",
              List.of(
                  "io.blockring.node.blockport",
                  "io.blockring.client.peer",
                  // See ADR 0030.
                  "io.blockring.client.cluster.TokenNegotiator",
                  // See ADR 0032.
                  "io.blockring.node.port",
                  "io.blockring.node.admin.http.HttpServers",
                  // See ADR 0039.
                  "io.blockring.node.http.s3",
                  // gRPC needs Netty's channel for a Unix socket. See ADR 0043.
                  "io.blockring.mount.csi.CsiPlugin",
                  // gRPC takes Netty's settings of TLS, and no others that say version and session.
                  "io.blockring.node.serve.control.ControlServer"),
          "io.micrometer", List.of("io.blockring.node.metrics"),
          "net.jpountz", List.of("io.blockring.client.compression"),
          "org.bouncycastle", List.of("io.blockring.client.credentials.CertificateAuthority"),
          "org.h2", List.of("io.blockring.warmup.listing"),
          "java.lang.foreign",
              List.of(
                  "io.blockring.node.host",
                  "io.blockring.node.store.disk",
                  "io.blockring.mount.kernel"));

  private static final Set<String> EMPTY_NAMES =
      Set.of("util", "common", "impl", "base", "manager", "helper");

  private static final int MOST_PARAMETERS = 7;

  /** Constructors with more, which put a node together. Let them become fewer. */
  private static final Map<String, Integer> MOST_LONG_CONSTRUCTORS = Map.of("node", 1);

  private static final Pattern IN_DESCRIPTOR = Pattern.compile("L([\\w/$]+)[;<]");

  private final Map<String, ClassModel> classes = new TreeMap<>();
  private final Set<String> broken = new TreeSet<>();
  private final Map<String, List<String>> longConstructors = new TreeMap<>();

  public static void main(String[] folders) throws IOException {
    Rules rules = new Rules();
    for (String folder : folders) {
      rules.read(Path.of(folder));
    }
    rules.check();
    rules.broken.forEach(System.out::println);
    System.exit(rules.broken.isEmpty() ? 0 : 1);
  }

  private void read(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : (Iterable<Path>) files::iterator) {
        if (file.toString().endsWith(".class")) {
          ClassModel model = ClassFile.of().parse(file);
          String name = name(model.thisClass());
          if (name.startsWith(OURS) && !isWithin(name, GENERATED)) {
            classes.put(name, model);
          }
        }
      }
    }
    if (classes.isEmpty()) {
      throw new IOException(folder.toAbsolutePath() + " has no classes of ours");
    }
  }

  private void check() {
    Map<String, Map<String, String>> packages = new TreeMap<>();
    classes.forEach(
        (name, model) -> {
          Set<String> needed = needed(model);
          checkArrows(name, needed);
          checkHomes(name, needed);
          checkPackage(name);
          checkPools(name, model);
          model.methods().forEach(method -> checkMethod(name, model, method));
          Map<String, String> others =
              packages.computeIfAbsent(packageOf(name), _ -> new TreeMap<>());
          needed.stream()
              .filter(
                  other -> classes.containsKey(other) && !packageOf(other).equals(packageOf(name)))
              .forEach(other -> others.putIfAbsent(packageOf(other), name + " needs " + other));
        });
    packages.keySet().forEach(start -> checkCircle(start, packages));
    longConstructors.forEach(
        (module, all) -> {
          if (all.size() > MOST_LONG_CONSTRUCTORS.getOrDefault(module, 0)) {
            broken.addAll(all);
          }
        });
  }

  private void checkArrows(String name, Set<String> needed) {
    List<String> allowed = ARROWS.get(moduleOf(name));
    for (String other : needed) {
      if (allowed != null
          && other.startsWith(OURS)
          && !moduleOf(other).equals(moduleOf(name))
          && allowed.stream().noneMatch(part -> isWithin(other, OURS + part))) {
        broken.add("arrow: " + name + " needs " + other);
      }
    }
  }

  private void checkHomes(String name, Set<String> needed) {
    HOMES.forEach(
        (library, homes) -> {
          if (homes.stream().noneMatch(home -> isWithin(name, home))) {
            needed.stream()
                .filter(other -> isWithin(other, library))
                .forEach(other -> broken.add("wall: " + name + " needs " + other));
          }
        });
  }

  private void checkPackage(String name) {
    String in = packageOf(name);
    if (Stream.of(in.split("\\.")).anyMatch(EMPTY_NAMES::contains)) {
      broken.add("package name: " + in + " does not say what it holds");
    }
    ClassModel info = classes.get(in + ".package-info");
    boolean isMarked =
        info != null
            && info.findAttribute(Attributes.runtimeVisibleAnnotations()).stream()
                .flatMap(all -> all.annotations().stream())
                .map(Annotation::className)
                .anyMatch(type -> type.equalsString("Lorg/jspecify/annotations/NullMarked;"));
    if (!isMarked) {
      broken.add("null: " + in + " is not @NullMarked");
    }
  }

  /** {@code limits.cpu} sizes every pool of a node: see {@code node.config.LimitSettings.Pool}. */
  private void checkPools(String name, ClassModel model) {
    boolean isOfNode = Set.of("node", "client", "warmup", "mirror").contains(moduleOf(name));
    if (!isOfNode || name.equals("io.blockring.node.config.LimitSettings")) {
      return;
    }
    for (PoolEntry entry : model.constantPool()) {
      if (entry instanceof MethodRefEntry method
          && method.name().equalsString("availableProcessors")) {
        broken.add("pools: " + name + " counts processors instead of asking the limits");
      }
    }
  }

  private void checkMethod(String name, ClassModel model, MethodModel method) {
    boolean isConstructor = method.methodName().equalsString("<init>");
    if (isConstructor && !isRecord(model) && written(method) > MOST_PARAMETERS) {
      longConstructors
          .computeIfAbsent(moduleOf(name), _ -> new ArrayList<>())
          .add("constructor: " + name + " takes " + written(method) + " parameters");
    }
    if (!isConstructor && isSetter(method)) {
      broken.add(
          "setter: "
              + name
              + "."
              + method.methodName()
              + " completes what its constructor returned");
    }
  }

  /** Without what the compiler adds. */
  private static int written(MethodModel method) {
    return method
        .findAttribute(Attributes.methodParameters())
        .map(
            all ->
                (int)
                    all.parameters().stream()
                        .filter(
                            one -> !one.has(AccessFlag.SYNTHETIC) && !one.has(AccessFlag.MANDATED))
                        .count())
        .orElse(0);
  }

  /**
   * Whether a method does nothing but give the object something to call, which its constructor
   * should have got. Values may change during an object's life.
   */
  private boolean isSetter(MethodModel method) {
    boolean isStoring = false;
    if (method.code().isPresent() && !method.flags().has(AccessFlag.SYNTHETIC)) {
      for (CodeElement element : method.code().get()) {
        if (element instanceof InvokeInstruction call
            && !call.name().equalsString("requireNonNull")) {
          return false;
        }
        isStoring |=
            element instanceof FieldInstruction field
                && field.opcode() == Opcode.PUTFIELD
                && isCalled(field.type().stringValue());
      }
    }
    return isStoring && method.methodTypeSymbol().parameterCount() > 0;
  }

  private boolean isCalled(String descriptor) {
    String name = descriptor.replaceAll("^L|;$", "").replace('/', '.');
    ClassModel ours = classes.get(name);
    return name.startsWith("java.util.function.")
        || name.equals("java.lang.Runnable")
        || (ours != null && ours.flags().has(AccessFlag.INTERFACE));
  }

  private void checkCircle(String start, Map<String, Map<String, String>> packages) {
    Set<String> seen = new HashSet<>();
    List<String> next = new ArrayList<>(List.of(start));
    while (!next.isEmpty()) {
      for (Map.Entry<String, String> need : packages.get(next.removeLast()).entrySet()) {
        if (need.getKey().equals(start)) {
          broken.add("circle: " + start + " needs itself through others: " + need.getValue());
        } else if (seen.add(need.getKey())) {
          next.add(need.getKey());
        }
      }
    }
  }

  /** Names of all classes that one calls, makes, has or takes. */
  private static Set<String> needed(ClassModel model) {
    Set<String> needed = new HashSet<>();
    for (PoolEntry entry : model.constantPool()) {
      if (entry instanceof ClassEntry type) {
        needed.add(name(type));
      }
    }
    model.fields().forEach(field -> addAll(field.fieldType(), needed));
    model.methods().forEach(method -> addAll(method.methodType(), needed));
    return needed;
  }

  private static void addAll(Utf8Entry descriptor, Set<String> names) {
    Matcher type = IN_DESCRIPTOR.matcher(descriptor.stringValue());
    while (type.find()) {
      names.add(type.group(1).replace('/', '.'));
    }
  }

  private static String name(ClassEntry type) {
    return type.asInternalName().replaceAll("^\\[+L?|;$", "").replace('/', '.');
  }

  private static boolean isRecord(ClassModel model) {
    return model
        .superclass()
        .filter(type -> type.asInternalName().equals("java/lang/Record"))
        .isPresent();
  }

  private static String packageOf(String name) {
    return name.substring(0, name.lastIndexOf('.'));
  }

  /** The third part of a name of ours. */
  private static String moduleOf(String name) {
    return name.split("\\.", 4)[2];
  }

  private static boolean isWithin(String name, String home) {
    return name.startsWith(home)
        && (name.length() == home.length() || ".$".indexOf(name.charAt(home.length())) >= 0);
  }
}
