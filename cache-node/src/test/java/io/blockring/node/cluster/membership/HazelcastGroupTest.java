package io.blockring.node.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.config.AdvancedNetworkConfig;
import com.hazelcast.config.Config;
import com.hazelcast.instance.EndpointQualifier;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What docs/operate/security.md says of Hazelcast is what it is given. */
class HazelcastGroupTest {

  @Test
  void it_has_one_port_for_members_and_finds_them_by_the_list_alone() {
    Config config =
        new HazelcastGroup("models", "127.0.0.1", "gpu-01", 5701).config("gpu-01", List::of);

    assertThat(config.getClusterName()).matches("models-0.3-hz\\d+\\.\\d+");
    assertThat(config.getProperty("hazelcast.phone.home.enabled")).isEqualTo("false");
    assertThat(config.getProperty("hazelcast.socket.bind.any")).isEqualTo("false");
    assertThat(config.getProperty("hazelcast.local.localAddress")).isEqualTo("127.0.0.1");
    assertThat(config.getManagementCenterConfig().isConsoleEnabled()).isFalse();
    assertThat(config.getManagementCenterConfig().isScriptingEnabled()).isFalse();
    assertThat(config.getManagementCenterConfig().isDataAccessEnabled()).isFalse();
    assertThat(config.getJetConfig().isEnabled()).isFalse();
    assertThat(config.getUserCodeDeploymentConfig().isEnabled()).isFalse();
    assertThat(config.getSerializationConfig().getJavaSerializationFilterConfig())
        .satisfies(filter -> assertThat(filter.isDefaultsDisabled()).isTrue())
        .satisfies(filter ->
            assertThat(filter.getWhitelist().getPrefixes())
                .containsExactlyInAnyOrder("com.hazelcast.", "java.lang.", "java.util.", "["));

    AdvancedNetworkConfig network = config.getAdvancedNetworkConfig();
    assertThat(network.isEnabled()).isTrue();
    assertThat(network.getEndpointConfigs().keySet())
        .as("no clients, REST or memcache")
        .containsExactly(EndpointQualifier.MEMBER);
    assertThat(network.getJoin().getMulticastConfig().isEnabled()).isFalse();
    assertThat(network.getJoin().getAutoDetectionConfig().isEnabled()).isFalse();
    assertThat(network.getJoin().getTcpIpConfig().isEnabled()).isFalse();
  }
}
