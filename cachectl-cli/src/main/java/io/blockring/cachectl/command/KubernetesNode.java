package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.Environment;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Login;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** One Node object at the Kubernetes API. Each call has 10 s. */
record KubernetesNode(HttpClient http, URI url, Path tokenFile) {
  private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");

  /** Uses the service account of the pod that this process runs in. */
  static KubernetesNode inCluster(Environment environment, String name) throws CommandFailure {
    if (!name.matches("[a-z0-9][a-z0-9.-]*")) {
      throw CommandFailure.usage("the node's name is '" + name + "', but must consist of a-z0-9.-");
    }
    String host = environment.variable("KUBERNETES_SERVICE_HOST");
    if (host.isEmpty()) {
      throw new CommandFailure(
          ExitCode.CONFIG, "KUBERNETES_SERVICE_HOST is not set: run this command in a pod");
    }
    String urlHost = host.contains(":") ? "[" + host + "]" : host;
    String port = environment.variable("KUBERNETES_SERVICE_PORT");
    String url = "https://%s:%s/api/v1/nodes/%s".formatted(urlHost, port, name);
    HttpClient http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1) // It drops a connection that has timed out.
            .sslContext(new Login("", ACCOUNT.resolve("ca.crt").toString()).context())
            .build();
    return new KubernetesNode(http, URI.create(url), ACCOUNT.resolve("token"));
  }

  /**
   * Sends a request, and returns the node as it is afterwards.
   *
   * @param patch a JSON merge patch; empty for GET
   * @throws IOException when another attempt may succeed
   * @throws CommandFailure when Kubernetes refuses the request
   */
  Json send(String method, String patch) throws IOException, CommandFailure, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(url)
            // The kubelet rotates the token.
            .header("authorization", "Bearer " + Files.readString(tokenFile).strip())
            .header("content-type", "application/merge-patch+json")
            .method(method, HttpRequest.BodyPublishers.ofString(patch))
            .build();
    var sent = http.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    HttpResponse<String> response;
    try {
      response = sent.get(10, TimeUnit.SECONDS); // A request's own timeout would miss the body.
    } catch (ExecutionException | TimeoutException e) {
      sent.cancel(true);
      throw new IOException(e instanceof TimeoutException ? "10 s have passed" : "" + e.getCause());
    }
    ExitCode code =
        switch (response.statusCode()) {
          case 200 -> ExitCode.OK;
          case 401, 403 -> ExitCode.DENIED;
          case 404 -> ExitCode.NOT_FOUND;
          case 422 -> ExitCode.USAGE;
          default -> throw new IOException("status " + response.statusCode());
        };
    Json answer = Json.parse(response.body());
    if (code != ExitCode.OK) {
      throw new CommandFailure(code, "Kubernetes refuses: " + answer.text("message"));
    }
    return answer;
  }
}
