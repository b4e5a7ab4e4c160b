package io.blockring.node.cluster.membership;

import com.hazelcast.cluster.Address;
import com.hazelcast.config.AdvancedNetworkConfig;
import com.hazelcast.config.Config;
import com.hazelcast.config.JavaSerializationFilterConfig;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.MemberAttributeConfig;
import com.hazelcast.config.ServerSocketEndpointConfig;
import com.hazelcast.config.SocketInterceptorConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.BuildInfoProvider;
import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.instance.impl.DefaultNodeContext;
import com.hazelcast.instance.impl.DefaultNodeExtension;
import com.hazelcast.instance.impl.HazelcastInstanceFactory;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.instance.impl.NodeExtension;
import com.hazelcast.internal.networking.ChannelInitializer;
import com.hazelcast.internal.server.ServerContext;
import com.hazelcast.nio.MemberSocketInterceptor;
import com.hazelcast.spi.discovery.DiscoveryNode;
import com.hazelcast.spi.discovery.SimpleDiscoveryNode;
import com.hazelcast.spi.discovery.integration.DiscoveryService;
import com.hazelcast.spi.impl.executionservice.ExecutionService;
import io.blockring.client.cluster.WireVersion;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The configuration of this node's Hazelcast: few threads, few logs, and no port for clients.
 *
 * @param cluster the cluster's name. Our version and Hazelcast's minor are added, because neither
 *     mixes with another, and two groups must be able to live side by side during an upgrade
 * @param bindHost the one address to listen on
 * @param advertisedHost the address that others connect to
 */
public record HazelcastGroup(String cluster, String bindHost, String advertisedHost, int port) {
  static final String NODE_ID = "blockring.node";

  /** Each connection has two buffers of this size on the heap. Hazelcast's default is 128. */
  private static final int BUFFER_KIB = 8;

  /** With these values a hang is noticed after 5.2 to 5.6 s. Hazelcast's defaults take 63 s. */
  private static final Map<String, String> PROPERTIES =
      Map.ofEntries(
          Map.entry("hazelcast.phone.home.enabled", "false"),
          Map.entry("hazelcast.shutdownhook.enabled", "false"),
          Map.entry("hazelcast.logging.type", "slf4j"),
          Map.entry("hazelcast.discovery.enabled", "true"),
          Map.entry("hazelcast.wait.seconds.before.join", "0"),
          Map.entry("hazelcast.tcp.join.port.try.count", "1"),
          Map.entry("hazelcast.heartbeat.interval.seconds", "1"),
          Map.entry("hazelcast.max.no.heartbeat.seconds", "5"),
          Map.entry("hazelcast.merge.first.run.delay.seconds", "5"),
          Map.entry("hazelcast.merge.next.run.delay.seconds", "5"),
          Map.entry("hazelcast.partition.count", "11"),
          Map.entry("hazelcast.operation.thread.count", "1"),
          Map.entry("hazelcast.operation.generic.thread.count", "2"),
          Map.entry("hazelcast.operation.response.thread.count", "1"),
          Map.entry("hazelcast.event.thread.count", "1"),
          Map.entry("hazelcast.io.thread.count", "1"),
          Map.entry("hazelcast.clientengine.thread.count", "1"),
          Map.entry("hazelcast.clientengine.query.thread.count", "1"),
          Map.entry("hazelcast.clientengine.blocking.thread.count", "1"),
          Map.entry("hazelcast.slow.operation.detector.enabled", "false"),
          Map.entry("hazelcast.health.monitoring.level", "OFF"));

  /**
   * Blocks until this node is in a group. Every connection passes the gate, and gets its handlers
   * through {@code secure}.
   */
  static HazelcastInstance start(
      Config config, MemberSocketInterceptor gate, UnaryOperator<ChannelInitializer> secure) {
    // Hazelcast asks its node extension for the interceptor and the handlers of connections.
    class GatedContext extends DefaultNodeContext {
      @Override
      public NodeExtension createNodeExtension(Node node) {
        return new DefaultNodeExtension(node) {
          @Override
          public MemberSocketInterceptor getSocketInterceptor(EndpointQualifier endpoint) {
            return gate;
          }

          @Override
          public Function<EndpointQualifier, ChannelInitializer> createChannelInitializerFn(
              ServerContext context) {
            return super.createChannelInitializerFn(context).andThen(secure);
          }
        };
      }
    }
    return HazelcastInstanceFactory.newHazelcastInstance(
        config, config.getInstanceName(), new GatedContext());
  }

  Config config(String nodeId, Supplier<List<InetSocketAddress>> others) {
    Config config = new Config();
    config.setClusterName(cluster + "-" + WireVersion.CURRENT + "-hz" + minorVersion());
    config.setInstanceName(nodeId + "@" + port);
    PROPERTIES.forEach(config::setProperty);
    config.setProperty("hazelcast.socket.bind.any", "" + bindAddress().isAnyLocalAddress());
    // The endpoint's "interface" cannot be used for this. It accepts only addresses that the system
    // lists, which excludes 0.0.0.0 and most of 127.0.0.0/8.
    config.setProperty("hazelcast.local.localAddress", bindAddress().getHostAddress());
    // Each connection waits at the gate on a thread of this pool; idle threads end.
    config
        .getExecutorConfig(ExecutionService.IO_EXECUTOR)
        .setPoolSize(2 * HazelcastGate.MAX_WAITING);
    config.getCRDTReplicationConfig().setReplicationPeriodMillis(Integer.MAX_VALUE);
    config.getJetConfig().setEnabled(false);
    config.getMetricsConfig().setEnabled(false);
    config.getManagementCenterConfig().setConsoleEnabled(false).setDataAccessEnabled(false);
    config.getSerializationConfig().setJavaSerializationFilterConfig(noForeignClasses());
    config.setMemberAttributeConfig(new MemberAttributeConfig().setAttribute(NODE_ID, nodeId));
    network(config.getAdvancedNetworkConfig(), others);
    return config;
  }

  /** The advanced form has one port for members and, unlike the plain form, none for clients. */
  private void network(AdvancedNetworkConfig network, Supplier<List<InetSocketAddress>> others) {
    network.setEnabled(true);
    ServerSocketEndpointConfig endpoint = new ServerSocketEndpointConfig();
    endpoint.setPort(port).setPortAutoIncrement(false);
    endpoint.setPublicAddress(
        (advertisedHost.contains(":") ? "[" + advertisedHost + "]" : advertisedHost) + ":" + port);
    endpoint.setSocketInterceptorConfig(new SocketInterceptorConfig().setEnabled(true));
    endpoint.setSocketConnectTimeoutSeconds(2);
    endpoint.setSocketRcvBufferSizeKb(BUFFER_KIB).setSocketSendBufferSizeKb(BUFFER_KIB);
    network.setMemberEndpointConfig(endpoint);
    JoinConfig join = network.getJoin();
    join.getAutoDetectionConfig().setEnabled(false);
    join.getMulticastConfig().setEnabled(false);
    join.getTcpIpConfig().setEnabled(false);
    join.getDiscoveryConfig().setDiscoveryServiceProvider(settings -> new Seeds(others));
  }

  private InetAddress bindAddress() {
    InetAddress address = new InetSocketAddress(bindHost, port).getAddress();
    if (address == null) {
      throw new IllegalStateException("ports.host " + bindHost + " cannot be resolved");
    }
    return address;
  }

  private static JavaSerializationFilterConfig noForeignClasses() {
    JavaSerializationFilterConfig filter = new JavaSerializationFilterConfig();
    filter.setDefaultsDisabled(true);
    filter.getWhitelist().addPrefixes("com.hazelcast.", "java.lang.", "java.util.", "[");
    return filter;
  }

  private static String minorVersion() {
    String[] parts = BuildInfoProvider.getBuildInfo().getVersion().split("\\.");
    return parts[0] + "." + parts[1];
  }

  /**
   * Hazelcast asks for the nodes at every attempt to join and, once joined, at every search for
   * other halves of a split: so seeds that appear later are found without a restart.
   */
  private record Seeds(Supplier<List<InetSocketAddress>> others) implements DiscoveryService {
    @Override
    public Iterable<DiscoveryNode> discoverNodes() {
      List<DiscoveryNode> nodes = new ArrayList<>();
      others.get().forEach(s -> nodes.add(new SimpleDiscoveryNode(new Address(s))));
      return nodes;
    }

    @Override
    public void start() {}

    @Override
    public void destroy() {}

    @Override
    public Map<String, String> discoverLocalMetadata() {
      return Map.of();
    }
  }
}
