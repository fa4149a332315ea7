package quorate.lab;

import com.hazelcast.config.Config;
import com.hazelcast.config.Join;
import com.hazelcast.config.MapConfig;
import com.hazelcast.config.NetworkConfig;

/**
 * The configuration of the embedded member: the defaults of 2.6, unless a comment gives a reason. The REST API is
 * therefore on and exposes every map's data, and a joining member waits 5 s for others.
 */
final class Cluster {
  static final int PORT = 5701;
  static final String SESSIONS = "sessions";
  private static final int SESSION_TTL_SECONDS = 30 * 60;

  private Cluster() {}

  static Config config(Settings settings) {
    Config config = new Config();
    config.getGroupConfig().setName(settings.clusterName());
    // The version check calls an external server, and the lab has no internet access.
    config.setProperty("hazelcast.version.check.enabled", "false");
    MapConfig sessions = config.getMapConfig(SESSIONS);
    sessions.setBackupCount(1);
    sessions.setTimeToLiveSeconds(SESSION_TTL_SECONDS);
    network(config.getNetworkConfig(), settings);
    return config;
  }

  private static void network(NetworkConfig network, Settings settings) {
    network.setPort(PORT).setPortAutoIncrement(false);
    network.getInterfaces().setEnabled(true).addInterface(settings.address());
    Join join = network.getJoin();
    join.getMulticastConfig().setEnabled(false);
    join.setTcpIpConfig(new RunningInstances(settings.runningInstances()));
  }
}
