import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;

/** Listens on a port, and needs a second to shut down. It crashes on a connection that sends "!", and closes its port on "-". */
class Member {
  public static void main(String[] port) throws Exception {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      try {
        Thread.sleep(1_000);
        Files.writeString(Path.of("/opt/test/graceful"), "yes");
      } catch (Exception ignored) {
        // The test detects this failure by the missing file.
      }
    }));
    try (var server = new ServerSocket(Integer.parseInt(port[0]))) {
      for (int order = 0; order != '-'; ) {
        try (var socket = server.accept()) {
          socket.getOutputStream().write('.');
          order = socket.getInputStream().read();
        } catch (java.io.IOException closed) {
          continue;
        }
        if (order == '!') Runtime.getRuntime().halt(3);
      }
    }
    Thread.sleep(600_000);
  }
}
