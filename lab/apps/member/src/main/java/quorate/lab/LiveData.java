package quorate.lab;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.Timer;
import java.util.TimerTask;

/** Live objects that make a full collection slow. They are linked in random order, so that the collector waits for memory at each one. */
final class LiveData {
  /** 64 MB with compressed references, which is more than a core's caches hold. */
  private static final int NODES_PER_RING = 1 << 22;

  private static final int SAMPLE_RINGS = 2;

  /**
   * The sample runs before there are users, and a collection takes longer beside them: 1.1 to 1.55 times as long on 2 cores of an AMD
   * EPYC. This factor is near the low end, because other processors slow down less.
   */
  private static final double SLOWDOWN_UNDER_LOAD = 1.15;

  /** Lets the response leave before the first of the repeated collections. */
  private static final long FIRST_DELAY_MS = 200;

  private static final class Node {
    Node next;
  }

  private final List<Node> rings = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);

  /**
   * Adds live data until a full collection takes about this long on this machine. Only short collections are timed, because a long one
   * would get the member dropped by a short heartbeat timeout. The time grows with the number of rings.
   *
   * @return the expected duration of the next collection in ms
   */
  synchronized long sizeFor(int pauseMs) {
    long emptyMs = collect();
    resize(SAMPLE_RINGS);
    double ringMs = SLOWDOWN_UNDER_LOAD * Math.max(1, collect() - emptyMs) / SAMPLE_RINGS;
    resize(Math.max(1, (int) Math.round((pauseMs - emptyMs) / ringMs)));
    return Math.round(emptyMs + rings.size() * ringMs);
  }

  /** Runs a full collection. Returns its duration in ms, from the JVM's own counters. */
  long collect() {
    long beforeMs = collectionTimeMs();
    System.gc();
    return collectionTimeMs() - beforeMs;
  }

  /**
   * Begins a full collection in every period, until the process ends.
   *
   * @return the time of the first, in ms since the epoch
   */
  long collectEvery(int periodMs) {
    TimerTask collection =
        new TimerTask() {
          @Override
          public void run() {
            collect();
          }
        };
    new Timer("collections", true).schedule(collection, FIRST_DELAY_MS, periodMs);
    return System.currentTimeMillis() + FIRST_DELAY_MS;
  }

  private void resize(int count) {
    while (rings.size() > count) {
      rings.remove(rings.size() - 1);
    }
    while (rings.size() < count) {
      rings.add(ring());
    }
  }

  private Node ring() {
    Node[] nodes = new Node[NODES_PER_RING];
    for (int n = 0; n < nodes.length; n++) {
      nodes[n] = new Node();
      nodes[n].next = nodes[n];
    }
    promoteAll();
    // Sattolo's shuffle turns the nodes into one cycle.
    for (int n = nodes.length - 1; n > 0; n--) {
      Node other = nodes[random.nextInt(n)];
      Node next = nodes[n].next;
      nodes[n].next = other.next;
      other.next = next;
    }
    return nodes[0];
  }

  /** A young collection copies objects in the order of their links, which would undo the shuffle, so one must run before it. */
  private void promoteAll() {
    long before = collectionCount();
    while (collectionCount() == before) {
      garbage = new byte[1 << 16];
    }
  }

  /** A field, so that the compiler cannot remove the allocation. */
  private volatile byte[] garbage;

  private static long collectionTimeMs() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .mapToLong(GarbageCollectorMXBean::getCollectionTime)
        .sum();
  }

  private static long collectionCount() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .mapToLong(GarbageCollectorMXBean::getCollectionCount)
        .sum();
  }
}
