package quorate.lab;

import com.hazelcast.core.HazelcastInstance;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/**
 * Serves this member's member list, even if its REST API is off. The server has its own threads, because all
 * application threads may be waiting for an unresponsive member. The port serves no user requests.
 */
final class AdminPort {
  private static final int PORT = 9091;
  private static final int THREADS = 2;

  private AdminPort() {}

  static void listen(HazelcastInstance hazelcast, String address) throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress(address, PORT), 0);
    server.setExecutor(Executors.newFixedThreadPool(THREADS));
    server.createContext(
        "/hazelcast/rest/cluster",
        Http.handler(
            exchange -> Http.reply(exchange, 200, list(hazelcast.getCluster().getMembers()))));
    server.start();
    if ("on".equals(System.getenv("OWN_KEYS_PAGE"))) {
      OwnKeysPage.listen(hazelcast);
    }
  }

  /** Formats the list as the REST API did before 4.0. */
  private static String list(Set<?> members) {
    return members.stream()
        .map(member -> "\t" + member + "\n")
        .collect(Collectors.joining("", "Members [" + members.size() + "] {\n", "}\n"));
  }
}
