package quorate.lab;

import com.hazelcast.config.Config;
import com.hazelcast.config.DiscoveryStrategyConfig;
import com.hazelcast.config.IcmpFailureDetectorConfig;
import com.hazelcast.config.InMemoryFormat;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.ListenerConfig;
import com.hazelcast.config.NetworkConfig;
import com.hazelcast.config.RestApiConfig;
import com.hazelcast.config.SplitBrainProtectionConfig;
import com.hazelcast.core.LifecycleEvent.LifecycleState;
import com.hazelcast.core.LifecycleListener;

/** The configuration of the embedded member: Hazelcast's defaults, unless a comment gives a reason. */
final class Cluster {
  static final int PORT = Integer.parseInt(System.getenv().getOrDefault("MEMBER_PORT", "5701"));
  /** Names the session map of an application that has its own. */
  static final String SESSIONS_PROPERTY = "lab.sessions";

  static final String SESSIONS = System.getProperty(SESSIONS_PROPERTY, "sessions");
  /** With fewer members than this, the session map refuses all requests. Null: it has no split-brain protection. */
  private static final Integer MINIMUM_SIZE = Integer.getInteger("lab.minimumClusterSize");

  private static final int BACKUPS = Integer.parseInt(System.getenv().getOrDefault("BACKUP_COUNT", "1"));
  private static final int SESSION_TTL_SECONDS = 30 * 60;

  private Cluster() {}

  static Config config(Settings settings) {
    Config config = new Config();
    config.setClusterName(settings.clusterName());
    config.setLiteMember(settings.isLite());
    config.setProperty("hazelcast.logging.type", "jdk");
    config.setProperty("hazelcast.phone.home.enabled", "false");
    // The default wait of 5 s for members that start at the same time would only make every run longer.
    config.setProperty("hazelcast.wait.seconds.before.join", "0");
    // These features are unused, and each costs memory and threads on a machine that runs many members.
    config.getJetConfig().setEnabled(false);
    config.getMetricsConfig().getJmxConfig().setEnabled(false);
    // Every other map inherits this count.
    config.getMapConfig("default").setBackupCount(BACKUPS);
    config.getMapConfig(SESSIONS).setTimeToLiveSeconds(SESSION_TTL_SECONDS);
    config.getMapConfig(SESSIONS).setInMemoryFormat(InMemoryFormat.valueOf(settings.sessionFormat()));
    if (MINIMUM_SIZE != null) {
      config.addSplitBrainProtectionConfig(new SplitBrainProtectionConfig("minimum", true, MINIMUM_SIZE));
      config.getMapConfig(SESSIONS).setSplitBrainProtectionName("minimum");
    }
    WriteBehind.config().ifPresent(config.getMapConfig(SESSIONS)::setMapStoreConfig);
    if (!Boolean.getBoolean("lab.withoutLoader")) {
      config.getMapConfig(Workloads.PRODUCTS).setMapStoreConfig(Workloads.productLoader());
    }
    // A member receives data as soon as it joins, and its peers' operations wait until it has started.
    LifecycleListener joins =
        event -> {
          if (event.getState() == LifecycleState.STARTING) {
            Turn.take();
          }
        };
    config.addListenerConfig(new ListenerConfig(joins));
    network(config, settings);
    return config;
  }

  // The REST API of the Community Edition: deprecated since 5.4, to be removed in 7, without a free successor.
  @SuppressWarnings("removal")
  private static void network(Config config, Settings settings) {
    NetworkConfig network = config.getNetworkConfig();
    network.setPort(PORT).setPortAutoIncrement(false);
    network.getInterfaces().setEnabled(true).addInterface(settings.address());
    // The groups that are on by default: HEALTH_CHECK and CLUSTER_READ.
    network.setRestApiConfig(new RestApiConfig().setEnabled(settings.hasRest()));
    if ("on".equals(System.getenv("ICMP"))) {
      // The shortest interval and timeout that Hazelcast allows.
      network.setIcmpFailureDetectorConfig(
          new IcmpFailureDetectorConfig()
              .setEnabled(true)
              .setIntervalMilliseconds(1000)
              .setTimeoutMilliseconds(1000)
              .setMaxAttempts(2));
    }

    config.setProperty("hazelcast.discovery.enabled", "true");
    JoinConfig join = network.getJoin();
    join.getAutoDetectionConfig().setEnabled(false);
    join.getMulticastConfig().setEnabled(false);
    join.getDiscoveryConfig()
        .addDiscoveryStrategyConfig(
            new DiscoveryStrategyConfig(
                new RunningInstances.Factory(settings.runningInstances())));
  }
}
