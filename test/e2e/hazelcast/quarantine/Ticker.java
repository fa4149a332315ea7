import java.io.FileOutputStream;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;

/** Listens on a port, and writes a byte every 5 ms. If it is resumed even for a moment, its file grows. */
class Ticker {
  public static void main(String[] port) throws Exception {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      try {
        Thread.sleep(200);
        Files.writeString(Path.of("/opt/test/graceful"), "yes");
      } catch (Exception ignored) {
        // The test detects this failure by the missing file.
      }
    }));
    try (var server = new ServerSocket(Integer.parseInt(port[0]));
        var ticks = new FileOutputStream("/opt/test/ticks-" + System.nanoTime())) {
      while (true) {
        ticks.write('.');
        Thread.sleep(5);
      }
    }
  }
}
