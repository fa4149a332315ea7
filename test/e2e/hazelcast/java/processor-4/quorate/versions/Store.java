package quorate.versions;

import com.hazelcast.map.MapLoader;
import java.util.Collection;
import java.util.Map;

/** A MapLoader that prints a line for each call that would query a database. */
public class Store implements MapLoader<Object, Object> {
  @Override
  public Object load(Object key) {
    System.out.println("store: load");
    return null;
  }

  @Override
  public Map<Object, Object> loadAll(Collection<Object> keys) {
    System.out.println("store: loadAll");
    return Map.of();
  }

  @Override
  public Iterable<Object> loadAllKeys() {
    System.out.println("store: loadAllKeys");
    return null;
  }
}
