package quorate.lab;

import com.hazelcast.core.HazelcastInstance;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.Executors;

/**
 * A page for the host's watchdog (hosts/bin/watchdog). It needs this member's partition threads, but no other member
 * and no thread of the users' request pool.
 */
final class OwnKeysPage {
  private static final int PORT = 9092;

  /** About a third of these keys belong to each of three members. */
  private static final int KEYS = 48;

  private OwnKeysPage() {}

  static void listen(HazelcastInstance hazelcast) throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", PORT), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext(
        "/own-keys",
        Http.handler(
            exchange -> {
              readOwnKeys(hazelcast);
              Http.reply(exchange, 200, "up");
            }));
    server.start();
  }

  private static void readOwnKeys(HazelcastInstance hazelcast) {
    Map<String, Object> map = hazelcast.getMap("watchdog");
    for (int i = 0; i < KEYS; i++) {
      String key = "key-" + i;
      var owner = hazelcast.getPartitionService().getPartition(key).getOwner();
      if (owner != null && owner.localMember()) {
        map.get(key);
      }
    }
  }
}
