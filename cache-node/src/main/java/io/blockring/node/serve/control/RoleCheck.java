package io.blockring.node.serve.control;

import io.blockring.client.cluster.TokenNegotiator;
import io.blockring.client.credentials.Role;
import io.blockring.wire.v1.ControlGrpc;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Set;
import javax.net.ssl.SSLSession;

/** Lets members call every method, readers the listed methods, and strangers none. */
final class RoleCheck implements ServerInterceptor {
  static final Set<String> FOR_READERS =
      Set.of(
          ControlGrpc.getGetTopologyMethod().getFullMethodName(),
          ControlGrpc.getOpenMethod().getFullMethodName(),
          ControlGrpc.getListMethod().getFullMethodName());

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    SSLSession tls = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    Role role = tls != null ? Role.of(tls) : call.getAttributes().get(TokenNegotiator.ROLE);
    String method = call.getMethodDescriptor().getFullMethodName();
    if (role == Role.MEMBER || (role == Role.READER && FOR_READERS.contains(method))) {
      return next.startCall(call, headers);
    }
    call.close(
        role == null
            ? Status.UNAUTHENTICATED.withDescription("this port needs a token of its cluster")
            : Status.PERMISSION_DENIED.withDescription(
                method + " needs the role member, not reader"),
        new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
