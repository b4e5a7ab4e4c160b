package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The example of docs/java.md compiles. {@link SecurityIT} also runs it. */
class JavaPageTest {
  private static final Path PAGE = Path.of("../docs/java.md");

  @Test
  void the_example_compiles(@TempDir Path folder) throws IOException {
    compile(folder);
  }

  static void runExample(Path folder, String... arguments) throws Exception {
    compile(folder);
    try (URLClassLoader loader =
        new URLClassLoader(
            new URL[] {folder.toUri().toURL()}, JavaPageTest.class.getClassLoader())) {
      loader
          .loadClass("Example")
          .getMethod("main", String[].class)
          .invoke(null, (Object) arguments);
    }
  }

  private static void compile(Path folder) throws IOException {
    String example = Files.readString(PAGE).split("```java\n", -1)[1].split("```", -1)[0];
    Path source = Files.writeString(folder.resolve("Example.java"), example);
    StringWriter errors = new StringWriter();
    PrintWriter out = new PrintWriter(errors);
    int status =
        ToolProvider.findFirst("javac")
            .orElseThrow()
            .run(out, out, "-proc:none", source.toString());
    assertThat(status).as(errors.toString()).isZero();
  }
}
