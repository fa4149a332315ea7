import com.hazelcast.config.Config;
import com.hazelcast.core.Hazelcast;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;

/** A member at an address of 10.9.0.1 to 3, with a map that has no backups. It answers one question per connection on port 9000. */
class Peer {
  public static void main(String[] address) throws Exception {
    var config = new Config();
    config.setProperty("hazelcast.phone.home.enabled", "false");
    config.setProperty("hazelcast.wait.seconds.before.join", "0");
    config.setProperty("hazelcast.socket.bind.any", "false");
    config.setProperty("hazelcast.merge.first.run.delay.seconds", "5");
    config.setProperty("hazelcast.merge.next.run.delay.seconds", "5");
    config.getMapConfig("entries").setBackupCount(0);
    var network = config.getNetworkConfig().setPortAutoIncrement(false);
    network.getInterfaces().setEnabled(true).addInterface(address[0]);
    network.getJoin().getAutoDetectionConfig().setEnabled(false);
    network.getJoin().getTcpIpConfig().setEnabled(true).addMember("10.9.0.1-3");
    var member = Hazelcast.newHazelcastInstance(config);
    var server = new ServerSocket(9000, 50, InetAddress.getByName(address[0]));
    while (true) {
      try (var socket = server.accept()) {
        String question = new BufferedReader(new InputStreamReader(socket.getInputStream())).readLine();
        if ("fill".equals(question)) {
          for (int key = 0; key < 1_000; key++) member.getMap("entries").set(key, key);
        }
        int answer = "members".equals(question) ? member.getCluster().getMembers().size() : member.getMap("entries").size();
        socket.getOutputStream().write((answer + "\n").getBytes());
      } catch (Exception failed) {
        // The test asks again.
      }
    }
  }
}
