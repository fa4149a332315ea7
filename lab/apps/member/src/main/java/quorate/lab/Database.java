package quorate.lab;

import java.io.IOException;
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
  private static volatile State state = State.UP;

  private Database() {}

  /** @return the ordinal of the new state, because every fault switch responds with a number */
  static long set(State next) {
    state = next;
    return next.ordinal();
  }

  /** Blocks for as long as the database is stalled, like a driver without a timeout. */
  static void await() {
    while (state == State.STALLED) {
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  static void ask() throws IOException {
    await();
    if (state == State.DOWN) {
      throw new IOException("the database does not answer");
    }
  }
}
