package quorate.versions;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.config.Config;
import com.hazelcast.config.FileSystemXmlConfig;
import com.hazelcast.config.MapConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;

/** What applications do in code: `embed nameless`, `embed clients` and `embed member NAME PORT`. */
final class Embed {
  private Embed() {}

  static void run(HazelcastInstance instance, String file, String[] words) throws Exception {
    Config config = new FileSystemXmlConfig(file);
    switch (words[1]) {
      case "nameless" -> {
        instance.shutdown();
        config.getMapConfigs().put("sessions", new MapConfig());
        Hazelcast.newHazelcastInstance(config).getMap("sessions").put(1, 1);
      }
      case "member" -> {
        config.setInstanceName(words[2]).setClusterName("second");
        config.getNetworkConfig().setPort(Integer.parseInt(words[3]));
        config.getNetworkConfig().getJoin().getTcpIpConfig().setEnabled(false);
        Hazelcast.newHazelcastInstance(config);
      }
      case "clients" -> {
        for (String name : new String[] {null, "reports"}) {
          ClientConfig client = new ClientConfig().setInstanceName(name).setClusterName(config.getClusterName());
          client.getNetworkConfig().addAddress(instance.getCluster().getLocalMember().getAddress().getHost() + ":5701");
          // A host with many cores has this many by default.
          client.setProperty("hazelcast.client.io.input.thread.count", "3");
          client.setProperty("hazelcast.client.io.output.thread.count", "3");
          HazelcastClient.newHazelcastClient(client).getMap("sessions").put(1, 1);
        }
      }
      default -> throw new IllegalArgumentException(words[1]);
    }
  }
}
