package io.blockring.cachectl.admin;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Sends each request to the first node of a cluster that can be reached. It tries the next node
 * only when nothing was sent, or when the request can be repeated safely. Later requests go to the
 * node that answered, because that node is the first to know of a change. Safe for many threads.
 */
public final class AdminClient {
  private static final Duration MAX_CONNECT = Duration.ofSeconds(3);

  private final List<Address> addresses;
  private final Duration timeout;
  private final Login login;
  private volatile int current;

  /** It keeps the sessions, so that a poll needs no full handshake. */
  private volatile @Nullable SSLSocketFactory tls;

  /**
   * @param addresses at least one, in the order in which they are tried
   * @param timeout the longest wait for an answer, or for the next bytes of an object
   * @param login the credentials for all nodes
   */
  public AdminClient(List<Address> addresses, Duration timeout, Login login) {
    this.login = login;
    this.addresses = List.copyOf(addresses);
    this.timeout = timeout;
  }

  /** Asks and reads the whole answer. */
  public Json ask(Request request) throws CommandFailure {
    return first(request, response -> Json.parse(response.text()));
  }

  /** Asks for bytes; the caller reads and closes. */
  public Response open(Request request) throws CommandFailure {
    return first(request, response -> response);
  }

  private interface Reader<T> {
    T read(Response response) throws IOException, CommandFailure;
  }

  private <T> T first(Request request, Reader<T> reader) throws CommandFailure {
    StringBuilder tried = new StringBuilder();
    for (int i = 0, first = current; i < addresses.size(); i++) {
      int index = (first + i) % addresses.size();
      Address address = addresses.get(index);
      boolean isSent = false;
      try {
        Socket socket = connect(address);
        isSent = true;
        Response response = exchange(socket, address, request);
        if (response.status() >= 300) {
          throw failureOf(response);
        }
        T answer = reader.read(response);
        current = index;
        return answer;
      } catch (Response.NotHttpException e) {
        throw new CommandFailure(ExitCode.PROTOCOL, address + ": " + e.getMessage());
      } catch (IOException e) {
        if (isSent && !(e instanceof ConnectException) && !request.isRepeatable()) {
          throw new CommandFailure(
              ExitCode.UNAVAILABLE,
              "%s was asked and did not answer (%s): it may have been done"
                  .formatted(address, reasonOf(e)));
        }
        tried.append("\n  ").append(address).append(": ").append(reasonOf(e));
        if (e instanceof EOFException && !address.isTls()) {
          tried.append("; a node with TLS needs https:// in its address");
        }
      }
    }
    throw new CommandFailure(
        ExitCode.UNAVAILABLE,
        "no node answers; tried%s\nName others with --address, CACHECTL_ADDRESS or a context (cachectl context --help)."
            .formatted(tried));
  }

  /** Opens a connection. When this fails, no request has been sent. */
  private Socket connect(Address address) throws IOException, CommandFailure {
    InetSocketAddress target = login.resolve(address);
    if (target.isUnresolved()) {
      throw new IOException("no such host");
    }
    Socket socket = new Socket();
    try {
      socket.connect(target, (int) Math.min(timeout.toMillis(), MAX_CONNECT.toMillis()));
      if (!address.isTls() && !login.token().isEmpty()) {
        Listeners.OF_THIS_HOST.requireTrusted(target.getPort());
      }
      return address.isTls() ? encrypted(socket, address) : socket;
    } catch (IOException | CommandFailure e) {
      socket.close();
      throw e;
    }
  }

  /**
   * Starts TLS. An untrusted certificate or a wrong scheme ends the command; after any other
   * failure the next node is tried.
   */
  private Socket encrypted(Socket socket, Address address) throws IOException, CommandFailure {
    try {
      socket.setSoTimeout(Math.toIntExact(timeout.toMillis()));
      tls = tls == null ? login.context().getSocketFactory() : tls;
      SSLSocket secure = (SSLSocket) tls.createSocket(socket, address.host(), address.port(), true);
      SSLParameters parameters = secure.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      secure.setSSLParameters(parameters);
      secure.startHandshake();
      return secure;
    } catch (SSLHandshakeException e) {
      for (Throwable cause = e; cause != null; cause = cause.getCause()) {
        if (cause instanceof CertificateExpiredException) {
          throw new IOException("its certificate has expired (" + cause.getMessage() + ")", e);
        }
      }
      if (e.getCause() instanceof CertificateException) {
        throw new CommandFailure(
            ExitCode.PROTOCOL,
            "%s: its certificate is not trusted (%s): name its authority with --ca-file"
                .formatted(address, e.getMessage()));
      }
      throw new IOException("the TLS handshake failed: " + e.getMessage(), e);
    } catch (SSLException e) {
      throw new CommandFailure(
          ExitCode.PROTOCOL,
          address + " does not speak TLS (" + e.getMessage() + "): write http:// in its address");
    }
  }

  private Response exchange(Socket socket, Address address, Request request) throws IOException {
    try {
      return Response.of(socket, address, login, request, timeout);
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  private String reasonOf(IOException e) {
    String message = e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
    return e instanceof SocketTimeoutException
        ? "no answer within " + timeout.toMillis() + " ms"
        : message;
  }

  private static CommandFailure failureOf(Response response) throws IOException, CommandFailure {
    Json error = Json.parse(response.text()).object("error");
    String code = error.text("code");
    ExitCode exitCode =
        switch (code) {
          case "bad_input", "invalid", "range", "too_large" -> ExitCode.USAGE;
          case "not_found" -> ExitCode.NOT_FOUND;
          case "conflict" -> ExitCode.CONFLICT;
          case "changed" -> ExitCode.CHANGED;
          case "denied", "archived", "unauthorized", "forbidden", "bad_host" -> ExitCode.DENIED;
          case "busy", "throttled", "too_many_logins" -> ExitCode.BUSY;
          case "unavailable", "deadline" -> ExitCode.UNAVAILABLE;
          case "internal" -> ExitCode.INTERNAL;
          default -> ExitCode.PROTOCOL;
        };
    String retry = response.header("retry-after");
    return new CommandFailure(
        exitCode,
        error.text("message")
            + (code.equals("unauthorized") ? "; cachectl takes it from --token-file" : "")
            + (retry.isEmpty() ? "" : "; try again in " + retry + " s")
            + (exitCode == ExitCode.INTERNAL ? " (trace " + error.text("traceId") + ")" : ""));
  }
}
