package io.blockring.node.serve.control;

import io.blockring.node.serve.http.ReadTrace;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.util.concurrent.Callable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The methods of one gRPC service, each a function from its request to its answer. An {@link
 * IllegalArgumentException} means that the caller's request is wrong; its message is sent.
 */
public class Service implements BindableService {
  private static final Logger LOG = LoggerFactory.getLogger(Service.class);

  /** Answers one method. */
  public interface Handler<Q, R> {
    R answer(Q request) throws Exception;
  }

  final ServerServiceDefinition.Builder methods;

  public Service(String name) {
    this.methods = ServerServiceDefinition.builder(name);
  }

  /** Adds a method. If its callers expect keep-alives, they get them while the handler works. */
  public final <Q, R> Service on(MethodDescriptor<Q, R> method, Handler<Q, R> handler) {
    methods.addMethod(
        method,
        CallCheck.KEEP_ALIVES.containsKey(method.getFullMethodName())
            ? ServerCalls.asyncServerStreamingCall((request, reply) ->
                answer(reply, () -> OpenCall.withKeepAlives(() -> handler.answer(request))))
            : ServerCalls.asyncUnaryCall(
                (request, reply) -> answer(reply, () -> handler.answer(request))));
    return this;
  }

  @Override
  public final ServerServiceDefinition bindService() {
    return methods.build();
  }

  /** Returns the IP address that the current call came from. */
  public static String caller() {
    InetAddress address = CallCheck.CALLER.get();
    return ReadTrace.Reader.at(address == null ? InetAddress.getLoopbackAddress() : address).id();
  }

  static <T> void answer(StreamObserver<T> reply, Callable<T> call) {
    T answer;
    try {
      answer = call.call();
    } catch (Exception e) {
      reply.onError(status(e));
      return;
    }
    reply.onNext(answer);
    reply.onCompleted();
  }

  static StatusRuntimeException status(Exception e) {
    if (e instanceof StatusRuntimeException status) {
      return status;
    }
    if (e instanceof IllegalArgumentException || e instanceof IndexOutOfBoundsException) {
      return Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException();
    }
    LOG.error("a control call failed", e);
    return Status.INTERNAL.withDescription("see this node's log: " + e).asRuntimeException();
  }
}
