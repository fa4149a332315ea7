package quorate.lab;

import com.hazelcast.core.HazelcastInstance;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.Map;
import java.util.UUID;

/** Map entries that never expire. They belong to the cluster, so a new member receives its share of them. */
final class GrowingData {
  private static final int ENTRY_BYTES = 20_000;
  private static final int SMALLEST_BATCH = 10;

  private final HazelcastInstance hazelcast;

  GrowingData(HazelcastInstance hazelcast) {
    this.hazelcast = hazelcast;
  }

  /** @return the number of entries added */
  long add(long count) {
    Map<String, byte[]> data = hazelcast.getMap("data");
    for (long n = 0; n < count; n++) {
      data.put(UUID.randomUUID().toString(), new byte[ENTRY_BYTES]);
    }
    return count;
  }

  /**
   * Adds entries until this share of this member's old generation stays in use after a collection.
   *
   * @return the number of entries added
   */
  long fillTo(int percent) {
    long added = 0;
    for (long bytes = bytesBelow(percent); bytes > 0; bytes = bytesBelow(percent)) {
      added += add(Math.max(SMALLEST_BATCH, bytes / ENTRY_BYTES / 2));
    }
    return added;
  }

  private static long bytesBelow(int percent) {
    System.gc();
    MemoryUsage old =
        ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getName().equals("Tenured Gen"))
            .findFirst()
            .orElseThrow()
            .getUsage();
    return old.getMax() / 100 * percent - old.getUsed();
  }
}
