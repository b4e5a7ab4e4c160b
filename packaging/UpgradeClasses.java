/**
 * Copies the classes of a library into a program's jar, as Java 8 class files with stack maps. JDK
 * 25 leaves Java 5 class files, and all classes that extend them, out of an ahead-of-time cache.
 *
 * <p>Usage: {@code java -cp LIBRARY.jar UpgradeClasses.java LIBRARY.jar PROGRAM.jar}
 */
void main(String[] jars) throws IOException {
  var hierarchy = ClassHierarchyResolver.ofClassLoading(ClassLoader.getSystemClassLoader());
  ClassFile files =
      ClassFile.of(
          ClassFile.StackMapsOption.GENERATE_STACK_MAPS,
          ClassFile.ClassHierarchyResolverOption.of(hierarchy));
  ClassTransform upgrade =
      ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)
          .andThen((builder, element) ->
              builder.with(
                  element instanceof ClassFileVersion
                      ? ClassFileVersion.of(ClassFile.JAVA_8_VERSION, 0)
                      : element));
  try (var library = new ZipFile(jars[0]);
      var program = FileSystems.newFileSystem(Path.of(jars[1]))) {
    for (ZipEntry entry : Collections.list(library.entries())) {
      if (entry.getName().endsWith(".class") && !entry.getName().startsWith("META-INF/")) {
        byte[] old = library.getInputStream(entry).readAllBytes();
        byte[] upgraded = files.transformClass(files.parse(old), upgrade);
        List<VerifyError> errors = files.verify(upgraded);
        if (!errors.isEmpty()) {
          throw new IOException(entry + " is not valid after the upgrade: " + errors);
        }
        Path copy = program.getPath(entry.getName());
        Files.createDirectories(copy.getParent());
        Files.write(copy, upgraded);
      }
    }
  }
}
