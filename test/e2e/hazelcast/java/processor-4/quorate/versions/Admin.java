package quorate.versions;

import com.hazelcast.cluster.ClusterState;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.map.impl.MapService;
import com.hazelcast.map.impl.PartitionContainer;
import java.util.Set;
import java.util.TreeSet;

/** Since 4.0: what an operator or an application does to a cluster, and what a member holds in memory. */
final class Admin {
  private Admin() {}

  static String freeze(HazelcastInstance instance) throws InterruptedException {
    while (!instance.getPartitionService().isClusterSafe()) {
      Thread.sleep(200);
    }
    instance.getCluster().changeClusterState(ClusterState.FROZEN);
    return "frozen";
  }

  /** On the master: no partition migrates any more, so no graceful shutdown ends. */
  static String pause(HazelcastInstance instance) {
    ((HazelcastInstanceProxy) instance).getOriginal().node.getPartitionService().pauseMigration();
    return "paused";
  }

  /** Creates two maps as an application does at startup, and uses one of them on every member. */
  static String open(HazelcastInstance instance) {
    instance.getMap("unused");
    instance.getMap("sessions").size();
    return "opened";
  }

  /** The maps that exist, those whose configuration is fixed, and those that have a record store on any partition. */
  static String maps(HazelcastInstance instance) {
    MapService service =
        ((HazelcastInstanceProxy) instance).getOriginal().node.getNodeEngine().getService(MapService.SERVICE_NAME);
    Set<String> created = new TreeSet<>();
    instance.getDistributedObjects().forEach(object -> created.add(object.getName()));
    Set<String> configured = new TreeSet<>(service.getMapServiceContext().getMapContainers().keySet());
    Set<String> stored = new TreeSet<>();
    for (PartitionContainer partition : service.getMapServiceContext().getPartitionContainers()) {
      stored.addAll(partition.getMaps().keySet());
    }
    return "created " + created + ", configured " + configured + ", stored " + stored + ", listed";
  }
}
