package quorate.versions;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.MapLoaderLifecycleSupport;
import java.util.Properties;

/** A store that also prints a line when a member initializes it. */
public final class InitializedStore extends Store implements MapLoaderLifecycleSupport {
  @Override
  public void init(HazelcastInstance instance, Properties properties, String map) {
    System.out.println("store: init " + map);
  }

  @Override
  public void destroy() {}
}
