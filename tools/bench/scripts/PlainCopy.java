import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.core.EntryView;
import com.hazelcast.map.IMap;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * The baseline of tools/bench/scripts/replication.ts: copies a map with its expiry as an operator's own program would. It
 * follows no changes, keeps no journal, and overwrites what the target has.
 *
 * <p>Arguments: MAP SOURCE_CLUSTER SOURCE_ADDRESS TARGET_CLUSTER TARGET_ADDRESS. Prints the entries, the seconds, the
 * CPU seconds and the peak memory in MiB.
 */
public class PlainCopy {
  /** The client has no asynchronous getEntryView, so each request in flight needs a thread. */
  private static final int THREADS = 64;

  public static void main(String[] args) throws Exception {
    long begunNs = System.nanoTime();
    double begunCpuS = cpuSeconds();
    IMap<Object, Object> source = open(args[0], args[1], args[2]);
    IMap<Object, Object> target = open(args[0], args[3], args[4]);
    ExecutorService pool = Executors.newFixedThreadPool(THREADS);
    for (Object key : source.keySet()) pool.execute(() -> copy(key, source, target));
    pool.shutdown();
    pool.awaitTermination(1, TimeUnit.HOURS);
    double seconds = (System.nanoTime() - begunNs) / 1e9;
    System.out.printf(Locale.ROOT, "%d %f %f %d%n", target.size(), seconds, cpuSeconds() - begunCpuS, peakMib());
    HazelcastClient.shutdownAll();
  }

  private static void copy(Object key, IMap<Object, Object> source, IMap<Object, Object> target) {
    EntryView<Object, Object> view = source.getEntryView(key);
    if (view == null) return;
    long ttlMs = view.getTtl() == Long.MAX_VALUE ? 0 : Math.max(1, view.getExpirationTime() - System.currentTimeMillis());
    long maxIdleMs = view.getMaxIdle() == Long.MAX_VALUE ? 0 : view.getMaxIdle();
    target.set(key, view.getValue(), ttlMs, TimeUnit.MILLISECONDS, maxIdleMs, TimeUnit.MILLISECONDS);
  }

  private static IMap<Object, Object> open(String map, String cluster, String address) {
    ClientConfig config = new ClientConfig().setClusterName(cluster).setProperty("hazelcast.logging.type", "none");
    config.getNetworkConfig().addAddress(address).getAutoDetectionConfig().setEnabled(false);
    return HazelcastClient.newHazelcastClient(config).getMap(map);
  }

  private static double cpuSeconds() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
  }

  private static long peakMib() throws Exception {
    String status = Files.readString(Path.of("/proc/self/status"));
    return Long.parseLong(status.split("VmHWM:")[1].trim().split(" ")[0]) / 1024;
  }
}
