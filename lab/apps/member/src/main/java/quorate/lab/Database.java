package quorate.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** The application's database, which stores nothing: it only responds, fails or blocks its callers. */
final class Database {
  enum State {
    UP,
    DOWN,
    STALLED
  }

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long CONNECT_TIMEOUT_MS = 3_000;
  /** While this file exists, a new process cannot connect (hosts/faults.ts). */
  private static final Path DOWN_AT_STARTUP = Path.of("/run/lab/disk/database-down");

  private static volatile State state = State.valueOf(System.getenv().getOrDefault("DATABASE", "UP"));

  private Database() {}

  /** Fails the startup if the database is down, as a connection pool or a schema migration does. */
  static void connect() throws IOException, InterruptedException {
    if (Files.exists(DOWN_AT_STARTUP)) {
      Thread.sleep(CONNECT_TIMEOUT_MS);
      throw new IOException("cannot connect to the database");
    }
  }

  /** @return the ordinal of the new state, because every fault switch responds with a number */
  static long set(State next) {
    state = next;
    return next.ordinal();
  }

  /** Blocks for as long as the database is stalled, like a driver without a timeout. */
  static void await() {
    while (state == State.STALLED) {
      // Tomcat interrupts its threads at shutdown. A socket read ignores that, and this loop would otherwise spin.
      Thread.interrupted();
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  static boolean isDown() {
    return state == State.DOWN;
  }

  static void ask() throws IOException {
    await();
    if (state == State.DOWN) {
      throw new IOException("the database does not answer");
    }
  }
}
