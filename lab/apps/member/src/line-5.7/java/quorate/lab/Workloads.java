package quorate.lab;

import com.hazelcast.config.MapStoreConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.internal.partition.InternalPartition;
import com.hazelcast.internal.partition.InternalPartitionService;
import com.hazelcast.map.EntryProcessor;
import com.hazelcast.map.IMap;
import com.hazelcast.map.MapLoader;
import java.io.Serial;
import java.util.Collection;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Application calls that occupy partition threads. Unlike {@link PartitionBlock}, these faults belong to
 * the data or the database, so replacing a member does not end them.
 */
final class Workloads {
  static final String PRODUCTS = "products";
  private static final String JOBS = "jobs";
  private static final long POLL_MS = 100;

  /** Each hot-key caller keeps one call queued, so a read on that thread waits up to 4 x 85 = 340 ms. */
  private static final int HOT_CALLERS = 4;

  private static final long HOT_CALL_MS = 85;
  private static volatile boolean ended;

  private final HazelcastInstance hazelcast;

  Workloads(HazelcastInstance hazelcast) {
    this.hazelcast = hazelcast;
  }

  /** Offloading is switched off, so the loader runs on partition threads as it did before Hazelcast 5.2. */
  static MapStoreConfig productLoader() {
    return new MapStoreConfig().setEnabled(true).setOffload(false).setImplementation(new Loader());
  }

  /** Submits one entry processor that does not return. @return its partition */
  long poison(String owner) {
    String key = keyOn(owner);
    hazelcast.<String, String>getMap(JOBS).submitToKey(key, new Job(Long.MAX_VALUE));
    return partitionOf(key);
  }

  /** Keeps the partition thread of one key busy. @return its partition */
  long hotKey(String owner) {
    String key = keyOn(owner);
    IMap<String, String> jobs = hazelcast.getMap(JOBS);
    for (int caller = 0; caller < HOT_CALLERS; caller++) {
      repeat(() -> jobs.executeOnKey(key, new Job(HOT_CALL_MS)));
    }
    return partitionOf(key);
  }

  /** Reads ten uncached products a second, each of which the loader looks up in the database. */
  long browse() {
    IMap<String, String> products = hazelcast.getMap(PRODUCTS);
    products.get("first");
    repeat(
        () -> {
          products.getAsync(UUID.randomUUID().toString());
          pause(POLL_MS);
        });
    return 0;
  }

  /** Ends this member's workloads, and lets the entry processors that run here return. */
  long end() {
    ended = true;
    return 0;
  }

  /** Finds a key of that owner whose backup is on a third member, so that the caller outlives two kills. */
  private String keyOn(String owner) {
    InternalPartitionService partitions =
        ((HazelcastInstanceProxy) hazelcast).getOriginal().node.getPartitionService();
    String self = hazelcast.getCluster().getLocalMember().getAddress().getHost();
    for (int i = 0; i < 10_000; i++) {
      String key = "job-" + i;
      InternalPartition partition = partitions.getPartition(partitionOf(key));
      if (partition.getReplicaAddress(0).getHost().equals(owner)
          && !partition.getReplicaAddress(1).getHost().equals(self)) {
        return key;
      }
    }
    throw new IllegalStateException(owner + " owns no partition with a backup on a third member");
  }

  private int partitionOf(String key) {
    return hazelcast.getPartitionService().getPartition(key).getPartitionId();
  }

  private static void repeat(Runnable call) {
    Thread thread =
        new Thread(
            () -> {
              while (!ended) {
                call.run();
              }
            },
            "workload");
    thread.setDaemon(true);
    thread.start();
  }

  private static void pause(long ms) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ms));
  }

  private static final class Job implements EntryProcessor<String, String, Object> {
    @Serial private static final long serialVersionUID = 1L;
    private final long durationMs;

    Job(long durationMs) {
      this.durationMs = durationMs;
    }

    @Override
    public Object process(Map.Entry<String, String> entry) {
      long startMs = System.currentTimeMillis();
      long leftMs = durationMs;
      while (leftMs > 0 && !ended) {
        pause(Math.min(leftMs, POLL_MS));
        leftMs = durationMs - (System.currentTimeMillis() - startMs);
      }
      return null;
    }

    @Override
    public EntryProcessor<String, String, Object> getBackupProcessor() {
      return null;
    }
  }

  private static final class Loader implements MapLoader<String, String> {
    @Override
    public String load(String key) {
      Database.await();
      return null;
    }

    @Override
    public Map<String, String> loadAll(Collection<String> keys) {
      return Map.of();
    }

    @Override
    public Iterable<String> loadAllKeys() {
      return null;
    }
  }
}
