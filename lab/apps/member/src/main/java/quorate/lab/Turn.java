package quorate.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Restores the normal CPU priority when the member joins. A server starts with a lower one (lab/hosts/bin/api-server).
 */
final class Turn {
  private static final Path AUTOGROUP = Path.of("/proc/self/autogroup");
  private static final String USUAL = "0";

  /** Retries for a minute: the kernel accepts ten priority changes a second across all hosts, and rejects the rest. */
  private static final int TRIES = 1200;

  private static final long PAUSE_MS = 50;

  private Turn() {}

  /** Restores the priority in a background thread, and returns immediately. */
  static void take() {
    Thread taking = new Thread(Turn::untilTaken, "turn");
    taking.setDaemon(true);
    taking.start();
  }

  private static void untilTaken() {
    for (int n = 0; n < TRIES && Files.isWritable(AUTOGROUP); n++) {
      try {
        Files.writeString(AUTOGROUP, USUAL, StandardOpenOption.WRITE);
        return;
      } catch (IOException | RuntimeException refused) {
        // NIO reports EAGAIN as a RuntimeException: "no bytes written".
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(PAUSE_MS));
      }
    }
  }
}
