package io.blockring.node.serve.control;

import io.blockring.client.cluster.TokenNegotiator;
import io.blockring.client.credentials.Role;
import io.blockring.client.flow.Permits;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.MountsGrpc;
import io.blockring.wire.v1.NamesGrpc;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.SSLSession;

/**
 * Decides whether a call may run. It checks the caller's role, then admits the connection, then
 * takes a permit. So a stranger holds neither, and no call waits.
 *
 * @param needsRole whether the port has credentials. Members may then call every method, readers
 *     those in {@link #FOR_READERS}, and strangers none
 * @param calls bounds the calls that run concurrently
 */
record CallCheck(boolean needsRole, ConnectionLimit connections, Permits calls)
    implements ServerInterceptor {
  /** The address that the current call came from. A call of this node itself has none. */
  static final Context.Key<InetAddress> CALLER = Context.key("caller");

  static final Set<String> FOR_READERS =
      Set.of(
          MountsGrpc.getReportMethod().getFullMethodName(),
          ControlGrpc.getGetTopologyMethod().getFullMethodName(),
          NamesGrpc.getGetPagesMethod().getFullMethodName(),
          NamesGrpc.getListMethod().getFullMethodName());

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Attributes ends = call.getAttributes();
    InetSocketAddress caller =
        (InetSocketAddress) Objects.requireNonNull(ends.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    if (needsRole) {
      SSLSession tls = ends.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
      Role role = tls != null ? Role.of(tls) : ends.get(TokenNegotiator.ROLE);
      String method = call.getMethodDescriptor().getFullMethodName();
      if (role == null) {
        return refuse(call, Status.UNAUTHENTICATED, "this port needs a token of its cluster");
      }
      if (role != Role.MEMBER && !FOR_READERS.contains(method)) {
        return refuse(
            call, Status.PERMISSION_DENIED, method + " needs the role member, not reader");
      }
    }
    if (!connections.admit(caller, ends.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR))) {
      return refuse(call, Status.RESOURCE_EXHAUSTED, connections.refusal());
    }
    if (!calls.tryAcquire()) {
      return refuse(
          call, Status.RESOURCE_EXHAUSTED, calls.limit() + " control calls are running already");
    }
    Context context = Context.current().withValue(CALLER, caller.getAddress());
    return releasingAtEnd(Contexts.interceptCall(context, call, headers, next));
  }

  private static <Q> ServerCall.Listener<Q> refuse(
      ServerCall<Q, ?> call, Status status, String why) {
    call.close(status.withDescription(why), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /** Releases the call's permit at its end. gRPC reports exactly one of the two ends. */
  private <Q> ServerCall.Listener<Q> releasingAtEnd(ServerCall.Listener<Q> listener) {
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      public void onComplete() {
        calls.release();
        super.onComplete();
      }

      @Override
      public void onCancel() {
        calls.release();
        super.onCancel();
      }
    };
  }
}
