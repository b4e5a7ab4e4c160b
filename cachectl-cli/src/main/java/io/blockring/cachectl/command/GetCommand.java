package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.admin.Response;
import io.blockring.cachectl.screen.Human;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "get",
    description = {
      "Copies an object to a file, read through the cache.",
      "The file appears when it is whole; a failure leaves what was there before."
    },
    footer = {
      "  cachectl get /models/sd/unet.safetensors .",
      "  cachectl get /models/sd/vae.safetensors /tmp/vae.safetensors"
    })
final class GetCommand implements Callable<Integer> {
  private static final int BUFFER_BYTES = 256 * 1024;

  private final Invocation invocation;

  @Parameters(index = "0", paramLabel = "PATH", description = "/VOLUME/KEY.")
  private String path = "";

  @Parameters(
      index = "1",
      paramLabel = "DEST",
      description = "A file, or the directory to put the file into.")
  private Path destination = Path.of("");

  GetCommand(Invocation invocation) {
    this.invocation = invocation;
  }

  @Override
  public Integer call() throws CommandFailure {
    path = PathNames.resolved(invocation, path);
    Path file =
        Files.isDirectory(destination)
            ? destination.resolve(path.substring(path.lastIndexOf('/') + 1))
            : destination;
    AdminClient client = invocation.client();
    long startNanos = System.nanoTime();
    long bytes = download(client, file);
    long millis = Math.max(1, (System.nanoTime() - startNanos) / 1_000_000);
    String json =
        Json.object(
            "path",
            path,
            "destination",
            file.toString(),
            "sizeBytes",
            bytes,
            "elapsedMillis",
            millis);
    String rate = Human.speed(bytes, millis);
    String words =
        "%s: %s in %s, %s".formatted(file, Human.bytes(bytes), Human.millis(millis), rate);
    invocation.out().println(invocation.isJson() ? json : words);
    return 0;
  }

  private long download(AdminClient client, Path file) throws CommandFailure {
    // The partial file lies beside the target, so that the rename stays on one disk. It gets the
    // user's usual permissions.
    String name = "." + file.getFileName() + "." + Long.toHexString(System.nanoTime()) + ".part";
    Path partial = file.toAbsolutePath().resolveSibling(name);
    try {
      Files.createFile(partial);
      long bytes;
      try (FileOutputStream out = new FileOutputStream(partial.toFile())) {
        bytes = copy(client, path, partial.toString(), out);
        out.getFD().sync();
      }
      long written = Files.size(partial);
      if (written != bytes) {
        throw new IOException(bytes + " bytes were written, but the file has " + written);
      }
      Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
      return bytes;
    } catch (IOException e) {
      throw new CommandFailure(
          ExitCode.CANNOT_WRITE,
          "%s cannot be written: %s: %s"
              .formatted(file, e.getClass().getSimpleName(), e.getMessage()));
    } finally {
      partial.toFile().delete(); // After the move there is nothing to delete.
    }
  }

  /**
   * Copies all bytes of an object to a stream, or fails.
   *
   * @param destination the stream's name, for messages
   * @return the object's size
   */
  private static long copy(AdminClient client, String path, String destination, OutputStream target)
      throws CommandFailure {
    try (Response response = client.open(Request.get("object").with("path", path))) {
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int count = response.read(buffer); count >= 0; count = response.read(buffer)) {
        try {
          target.write(buffer, 0, count);
        } catch (IOException e) {
          throw new CommandFailure(
              ExitCode.CANNOT_WRITE, destination + " cannot be written: " + e.getMessage());
        }
      }
      return response.length();
    } catch (IOException e) {
      throw new CommandFailure(ExitCode.BROKEN_OFF, path + " broke off: " + e.getMessage());
    }
  }

  @Command(
      name = "cat",
      description = {
        "Writes an object's bytes to standard output, read through the cache.",
        "All bytes are of one version; the command fails when they are not all there."
      },
      footer = "  cachectl cat /models/sd/model_index.json | jq .")
  static final class Cat implements Callable<Integer> {
    private final Invocation invocation;

    @Parameters(index = "0", paramLabel = "PATH", description = "/VOLUME/KEY.")
    private String path = "";

    Cat(Invocation invocation) {
      this.invocation = invocation;
    }

    @Override
    public Integer call() throws CommandFailure {
      path = PathNames.resolved(invocation, path);
      copy(invocation.client(), path, "standard output", invocation.environment().bytes());
      return 0;
    }
  }
}
