package io.blockring.node.serve.control;

import com.google.protobuf.Message;
import io.blockring.client.cluster.TokenNegotiator;
import io.blockring.client.credentials.Role;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.flow.Permits;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.FirstReply;
import io.blockring.wire.v1.MountsGrpc;
import io.blockring.wire.v1.NamesGrpc;
import io.blockring.wire.v1.OfferReply;
import io.blockring.wire.v1.OriginAnswer;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.SweepReply;
import io.blockring.wire.v1.WriteMarkReply;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a call may run. It checks the caller's role, then admits the connection, then
 * queues the call in its pool. So a stranger holds neither a connection's place nor a permit.
 */
final class CallCheck implements ServerInterceptor {
  /** The address that the current call came from. A call of this node itself has none. */
  static final Context.Key<InetAddress> CALLER = Context.key("caller");

  /** Whether the current call has only a reader's credential. */
  static final Context.Key<Boolean> IS_READER = Context.keyWithDefault("isReader", false);

  /** Whose share of the node's pools the current call uses. */
  static final Context.Key<Permits.Holder> HOLDER =
      Context.keyWithDefault("holder", Permits.Holder.SELF);

  private static final String LIST = NamesGrpc.getListMethod().getFullMethodName();

  /** The node holds this call for seconds, for every mount. */
  private static final String LONG_POLL = NamesGrpc.getAwaitRevocationsMethod().getFullMethodName();

  /** An answer to {@link #LIST} may have megabytes, so it takes this fraction of its pool. */
  private static final int MAX_LISTS = 128;

  static final Set<String> FOR_READERS =
      Set.of(
          MountsGrpc.getReportMethod().getFullMethodName(),
          ControlGrpc.getGetTopologyMethod().getFullMethodName(),
          NamesGrpc.getGetPagesMethod().getFullMethodName(),
          LONG_POLL,
          LIST);

  /** Members make these calls for their own readers, who so decide how many there are. */
  private static final Set<String> LOOKUPS =
      Set.of(
          NamesGrpc.getGetPagesMethod().getFullMethodName(),
          LIST,
          NamesGrpc.getFetchFirstMethod().getFullMethodName(),
          NamesGrpc.getSweepMethod().getFullMethodName(),
          NamesGrpc.getAskOriginMethod().getFullMethodName());

  /** The callers of these methods give up on a node that sends no keep-alives. */
  static final Map<String, Message> KEEP_ALIVES =
      Map.of(
          NamesGrpc.getGetPagesMethod().getFullMethodName(),
          PageReply.newBuilder().setIsWorking(true).build(),
          NamesGrpc.getOfferPagesMethod().getFullMethodName(),
          OfferReply.newBuilder().setIsWorking(true).build(),
          NamesGrpc.getFetchFirstMethod().getFullMethodName(),
          FirstReply.newBuilder().setIsWorking(true).build(),
          NamesGrpc.getSweepMethod().getFullMethodName(),
          SweepReply.newBuilder().setIsWorking(true).build(),
          NamesGrpc.getAskOriginMethod().getFullMethodName(),
          OriginAnswer.newBuilder().setIsWorking(true).build(),
          NamesGrpc.getMarkWriteMethod().getFullMethodName(),
          WriteMarkReply.newBuilder().setIsWorking(true).build());

  private static final Logger LOG = LoggerFactory.getLogger(CallCheck.class);

  private final boolean needsRole;
  private final ConnectionLimit connections;
  private final Permits readers;
  private final Permits listeners;
  private final Permits lookups;
  private final Permits members;
  private final OncePerMinute warnings = new OncePerMinute(System::nanoTime);
  private final Set<OpenCall<?, ?>> open = ConcurrentHashMap.newKeySet();

  /**
   * @param needsRole whether the port has credentials. Members may then call every method, readers
   *     those in {@link #FOR_READERS}, and strangers none
   * @param calls the limit of each pool
   */
  CallCheck(boolean needsRole, ConnectionLimit connections, int calls) {
    this.needsRole = needsRole;
    this.connections = connections;
    this.readers = new Permits("control-readers", calls);
    this.listeners = new Permits("control-listeners", calls);
    this.lookups = new Permits("control-lookups", calls);
    this.members = new Permits("control-members", calls);
  }

  List<Permits> pools() {
    return List.of(readers, listeners, lookups, members);
  }

  /** See {@link OpenCall#tick}. */
  void tick() {
    long now = System.nanoTime();
    open.forEach(call -> call.tick(now));
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Attributes ends = call.getAttributes();
    String method = call.getMethodDescriptor().getFullMethodName();
    Permits ofMember = LOOKUPS.contains(method) ? lookups : members;
    Permits ofReader = method.equals(LONG_POLL) ? listeners : readers;
    if (!(ends.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress caller)) {
      return start(
          call, ofMember, Permits.Holder.SELF, () -> {}, opened -> next.startCall(opened, headers));
    }
    // Without credentials, only the method tells who calls.
    boolean isForReaders = FOR_READERS.contains(method);
    Role role = isForReaders ? Role.READER : Role.MEMBER;
    String name = ApiKey.ANYONE.name();
    if (needsRole) {
      role = ends.get(TokenNegotiator.ROLE);
      if (role == null) {
        return refuse(call, Status.UNAUTHENTICATED, "this port needs a token of its cluster");
      }
      if (role != Role.MEMBER && !isForReaders) {
        return refuse(
            call, Status.PERMISSION_DENIED, method + " needs the role member, not reader");
      }
      name = Objects.requireNonNull(ends.get(TokenNegotiator.NAME));
    }
    SocketAddress local = ends.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
    if (!connections.admit(caller, local, role, name)) {
      return refuse(call, Status.RESOURCE_EXHAUSTED, connections.refusal());
    }
    Permits.Holder holder = new Permits.Holder(name, caller.getAddress().getHostAddress());
    Context context =
        Context.current()
            .withValues(CALLER, caller.getAddress(), HOLDER, holder)
            .withValue(IS_READER, needsRole && role != Role.MEMBER);
    return start(
        call,
        role == Role.MEMBER ? ofMember : ofReader,
        holder,
        () -> disconnect(holder, caller, local),
        opened -> Contexts.interceptCall(context, opened, headers, next));
  }

  private void disconnect(
      Permits.Holder holder, SocketAddress remote, @Nullable SocketAddress local) {
    if (warnings.isDue(holder.toString())) {
      LOG.warn("the control port disconnects {}: it sends no request or takes no answer", holder);
    }
    connections.reset(remote, local);
  }

  private <Q, R> ServerCall.Listener<Q> start(
      ServerCall<Q, R> call,
      Permits pool,
      Permits.Holder holder,
      Runnable disconnect,
      Function<ServerCall<Q, R>, ServerCall.Listener<Q>> handler) {
    String method = call.getMethodDescriptor().getFullMethodName();
    int amount = method.equals(LIST) ? Math.max(1, pool.limit() / MAX_LISTS) : 1;
    Permits.Permit permit = pool.request(holder, amount);
    if (!permit.isWaiting() && !permit.isGranted()) { // The pool's queue had no room.
      return refuse(call, Status.RESOURCE_EXHAUSTED, pool.refusal());
    }
    OpenCall<Q, R> opened = new OpenCall<>(call, permit, KEEP_ALIVES.get(method), disconnect);
    ServerCall.Listener<Q> listener =
        opened.listen(handler.apply(opened), pool, () -> open.remove(opened));
    open.add(opened);
    return listener;
  }

  private static <Q> ServerCall.Listener<Q> refuse(
      ServerCall<Q, ?> call, Status status, String why) {
    call.close(status.withDescription(why), new Metadata());
    return new ServerCall.Listener<>() {};
  }
}
