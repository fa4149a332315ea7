package quorate.versions;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.hazelcast.config.MapConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.map.IMap;
import com.hazelcast.map.impl.MapService;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/** Fills maps and keeps them busy, for the tests and the benchmark of the entry counts. */
final class Entries {
  private static final byte[] SESSION = new byte[16];
  private static final Semaphore IN_FLIGHT = new Semaphore(200);
  private static volatile int rate;
  private static int logins;

  private Entries() {}

  /** Runs `entries COMMAND NUMBER [MAP...]`. */
  static void run(HazelcastInstance instance, String[] words) {
    int number = Integer.parseInt(words[2]);
    switch (words[1]) {
      case "fill" -> {
        for (int n = 3; n < words.length; n++) fill(instance.getMap(words[n]), number);
      }
      case "empty" -> System.out.println("empty " + number + "=" + emptyPartitions(instance, words[3]));
      case "backups" -> instance.getConfig().getMapConfigs().get("default").setBackupCount(number);
      case "raise" -> raise(instance, words[3], number);
      case "rate" -> rate = number;
      case "logins" -> new Thread(() -> keepLoggingIn(instance, number)).start();
      default -> throw new IllegalArgumentException(words[1]);
    }
  }

  /** Raises the count in effect and copies nothing. A rolling replacement does that to a random part of the entries. */
  private static void raise(HazelcastInstance instance, String map, int backups) {
    var engine = ((HazelcastInstanceProxy) instance).getOriginal().node.nodeEngine;
    MapService maps = engine.getService(MapService.SERVICE_NAME);
    maps.getMapServiceContext().getMapContainer(map).setMapConfig(new MapConfig(map).setBackupCount(backups));
  }

  private static long emptyPartitions(HazelcastInstance instance, String map) {
    var partitions = instance.getPartitionService();
    var keys = instance.getMap(map).keySet().stream();
    long used = keys.map(key -> partitions.getPartition(key).getPartitionId()).distinct().count();
    return partitions.getPartitions().size() - used;
  }

  private static void fill(IMap<Integer, byte[]> map, int count) {
    for (int from = 0; from < count; from += 20_000) {
      Map<Integer, byte[]> batch = new HashMap<>();
      for (int key = from; key < Math.min(count, from + 20_000); key++) batch.put(key, SESSION);
      map.putAll(batch);
    }
  }

  /** Prints the number of logins so far, because a busy machine may not reach the rate. */
  private static void keepLoggingIn(HazelcastInstance instance, int sessions) {
    for (; ; ) {
      long nextNs = System.nanoTime() + 100_000_000L;
      for (int n = 0; n < rate / 10; n++) logIn(instance, sessions, logins++);
      System.out.println("logins=" + logins);
      while (System.nanoTime() < nextNs) LockSupport.parkNanos(nextNs - System.nanoTime());
    }
  }

  private static void logIn(HazelcastInstance instance, int sessions, int login) {
    int key = sessions + login;
    send(instance.getMap("ttl").setAsync(key, SESSION, 10, SECONDS));
    send(instance.getMap("max-idle").setAsync(key, SESSION, 0, SECONDS, 10, SECONDS));
    send(instance.getMap("eviction").setAsync(key, SESSION));
    if (login % 10 != 0) return;
    send(instance.getMap("small-ttl").setAsync(key, SESSION, 10, SECONDS));
    for (int size : new int[] {30, 3_000}) {
      send(instance.getMap("small-" + size).setAsync(size + login / 10, SESSION));
      send(instance.getMap("small-" + size).removeAsync(login / 10));
    }
  }

  private static void send(CompletionStage<?> call) {
    call.whenCompleteAsync((result, error) -> IN_FLIGHT.release(), Runnable::run);
    IN_FLIGHT.acquireUninterruptibly();
  }
}
