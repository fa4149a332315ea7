package quorate.lab;

/**
 * Hangs the JVM while one thread stays busy. C2 removes the safepoint checks from a loop that counts an int, so the next
 * garbage collection stops all other threads, and waits for the loop to end.
 */
final class SafepointStall {
  /** Long enough for C2 to compile the loop on a busy machine. */
  private static final long WARM_UP_MS = 4_000;

  /** Time for the response to leave before the JVM stops. */
  private static final long BEGINS_IN_MS = 100;

  private static volatile long result = 3;

  private SafepointStall() {}

  /** @return when the stall begins, in ms since the epoch */
  static long begin() throws InterruptedException {
    for (long untilMs = System.currentTimeMillis() + WARM_UP_MS; System.currentTimeMillis() < untilMs; ) {
      for (int call = 0; call < 200; call++) result = spin(100);
      Thread.sleep(10);
    }
    new Thread(() -> result = spin(Integer.MAX_VALUE - 100), "safepoint-stall").start();
    new Thread(SafepointStall::collectSoon, "safepoint-request").start();
    return System.currentTimeMillis() + BEGINS_IN_MS;
  }

  private static void collectSoon() {
    try {
      Thread.sleep(BEGINS_IN_MS);
      System.gc();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** The divisions are slow, so that 2^31 turns take minutes. */
  private static long spin(int turns) {
    long x = result;
    for (int turn = 0; turn < turns; turn++) x = divide(divide(divide(divide(x + turn))));
    return x;
  }

  private static long divide(long x) {
    return Long.MAX_VALUE / (Long.MAX_VALUE / (Long.MAX_VALUE / (Long.MAX_VALUE / (x | 1) | 1) | 1) | 1);
  }
}
