package quorate.lab;

import com.hazelcast.config.MapStoreConfig;
import com.hazelcast.map.MapStoreAdapter;
import java.util.Optional;

/** A write-behind MapStore that stores nothing. It logs when this member would have written to a database. */
final class WriteBehind extends MapStoreAdapter<Object, Object> {
  /** Reads the property `lab.writeDelaySeconds`. */
  static Optional<MapStoreConfig> config() {
    return Optional.ofNullable(Integer.getInteger("lab.writeDelaySeconds"))
        .map(delay -> new MapStoreConfig().setEnabled(true).setImplementation(new WriteBehind()).setWriteDelaySeconds(delay));
  }

  @Override
  public void store(Object key, Object value) {
    System.out.println("row written at " + System.currentTimeMillis());
  }

  @Override
  public void delete(Object key) {
    store(key, null);
  }
}
