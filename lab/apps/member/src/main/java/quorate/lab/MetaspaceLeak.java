package quorate.lab;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;

/**
 * The leak of the original incident: class loaders that are never collected, each with its own class, fill Metaspace
 * (PermGen at the time). The leak never stops, like the requests of a busy application: whatever a collection frees is
 * allocated again, so the JVM runs one full collection after another.
 *
 * <p>Stopping at the first failure causes a much milder fault (measured): code that ran before the failure keeps
 * working, so a member that was probed all along still responds normally to its probes.
 */
final class MetaspaceLeak {
  /** Implemented by each leaked class. The interface is public, because proxies in other class loaders use it. */
  public interface Leaked {}

  /** How many of the application's threads leak. */
  private static final int THREADS = 64;

  /** The share of its limit at which Metaspace is full, because the rest is fragmented (measured). */
  private static final double USABLE_SHARE = 0.83;

  private final Queue<Object> kept = new ConcurrentLinkedQueue<>();
  private final CountDownLatch exhausted = new CountDownLatch(1);
  private boolean started;
  private volatile long exhaustedAtMs;

  /** @return when the first allocation failed, in ms since the epoch */
  long exhaust() throws InterruptedException {
    start(this::leak);
    exhausted.await();
    return exhaustedAtMs;
  }

  private synchronized void start(Runnable work) {
    if (!started) {
      started = true;
      for (int i = 0; i < THREADS; i++) {
        Thread thread = new Thread(work, "metaspace-leak-" + i);
        thread.setDaemon(true);
        thread.start();
      }
    }
  }

  /**
   * Leaks at a constant rate so that Metaspace is full after `seconds`, as a bad release does over days, and then leaks
   * like {@link #exhaust}. The threads for that second phase start now, while classes can still be loaded.
   *
   * @return when the leak began, in ms since the epoch
   */
  long fillWithin(int seconds) {
    start(this::leakOnceFull);
    MemoryPoolMXBean metaspace = metaspace();
    MemoryUsage before = metaspace.getUsage();
    long room = (long) (USABLE_SHARE * before.getMax()) - before.getUsed();
    long beganAtMs = System.currentTimeMillis();
    Thread thread =
        new Thread(
            () -> {
              while (true) {
                long due = room * (System.currentTimeMillis() - beganAtMs);
                if (metaspace.getUsage().getUsed() < before.getUsed() + due / (1000L * seconds)) {
                  leakOne();
                } else {
                  pause();
                }
              }
            },
            "slow-metaspace-leak");
    thread.setDaemon(true);
    thread.start();
    return beganAtMs;
  }

  private static MemoryPoolMXBean metaspace() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getName().equals("Metaspace"))
        .findFirst()
        .orElseThrow();
  }

  private static void pause() {
    try {
      Thread.sleep(100);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void leakOnceFull() {
    try {
      exhausted.await();
      leak();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void leak() {
    while (true) {
      leakOne();
    }
  }

  private void leakOne() {
    try {
      kept.add(leakedObject());
    } catch (OutOfMemoryError error) {
      remember();
    }
  }

  private static Object leakedObject() {
    ClassLoader loader = new URLClassLoader(new URL[0], MetaspaceLeak.class.getClassLoader());
    return Proxy.newProxyInstance(
        loader, new Class<?>[] {Leaked.class, Runnable.class}, (proxy, method, values) -> null);
  }

  /** Nothing here may need a class that is not loaded yet. */
  private synchronized void remember() {
    if (exhaustedAtMs == 0) {
      exhaustedAtMs = System.currentTimeMillis();
      exhausted.countDown();
    }
  }
}
