package quorate.versions;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.EntryProcessor;
import com.hazelcast.map.IMap;
import com.hazelcast.partition.Partition;
import com.hazelcast.partition.PartitionService;
import java.util.Map;

/** Overloads the partition threads: every operation queues for a few hundred ms, and then completes. */
final class Crawl {
  /** The test's members have two partition threads, so an even and an odd partition cover both. */
  private static final int THREADS = 2;
  private static final int WAITING = 4;
  private static final long PAUSE_MS = 100;

  private Crawl() {}

  static void begin(HazelcastInstance instance) {
    IMap<String, String> map = instance.getMap("crawl");
    PartitionService partitions = instance.getPartitionService();
    for (int thread = 0, i = 0; thread < THREADS; i++) {
      Partition partition = partitions.getPartition("key-" + i);
      if (partition.getPartitionId() % THREADS == thread && partition.getOwner().localMember()) {
        for (int waiting = 0; waiting < WAITING; waiting++) {
          keepBusy(map, "key-" + i);
        }
        thread++;
      }
    }
  }

  private static void keepBusy(IMap<String, String> map, String key) {
    map.submitToKey(key, new Pause()).thenRun(() -> keepBusy(map, key));
  }

  private static final class Pause implements EntryProcessor<String, String, Object> {
    private static final long serialVersionUID = 1L;

    @Override
    public Object process(Map.Entry<String, String> entry) {
      try {
        Thread.sleep(PAUSE_MS);
      } catch (InterruptedException error) {
        Thread.currentThread().interrupt();
      }
      return null;
    }

    @Override
    public EntryProcessor<String, String, Object> getBackupProcessor() {
      return null;
    }
  }
}
