package quorate.lab;

import com.hazelcast.config.MapStoreConfig;
import com.hazelcast.map.MapStore;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A MapStore with one file for each session. It stands in for a database that two clusters share.
 *
 * @param loadsAll whether a cluster loads every stored session when it starts
 */
record FolderStore(Path folder, boolean loadsAll) implements MapStore<Object, Object> {
  private static final String SUFFIX = ".session";

  /** Reads `SESSION_STORE` (the folder), `SESSION_WRITE_DELAY_S` and `SESSION_LOAD_ALL`. */
  static Optional<MapStoreConfig> configFrom(Map<String, String> environment) {
    boolean loadsAll = "on".equals(environment.get("SESSION_LOAD_ALL"));
    int delaySeconds = Integer.parseInt(environment.getOrDefault("SESSION_WRITE_DELAY_S", "0"));
    return Optional.ofNullable(environment.get("SESSION_STORE"))
        .map(
            folder ->
                new MapStoreConfig()
                    .setEnabled(true)
                    .setImplementation(new FolderStore(Path.of(folder), loadsAll))
                    .setWriteDelaySeconds(delaySeconds));
  }

  @Override
  public Object load(Object key) {
    try (var in = new ObjectInputStream(Files.newInputStream(folder.resolve(key + SUFFIX)))) {
      return in.readObject();
    } catch (NoSuchFileException absent) {
      return null;
    } catch (IOException | ClassNotFoundException error) {
      throw new IllegalStateException(error);
    }
  }

  @Override
  public Map<Object, Object> loadAll(Collection<Object> keys) {
    Map<Object, Object> found = new HashMap<>();
    keys.forEach(key -> found.computeIfAbsent(key, this::load));
    return found;
  }

  @Override
  public Iterable<Object> loadAllKeys() {
    if (!loadsAll) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(folder)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(SUFFIX))
          .<Object>map(name -> name.replace(SUFFIX, ""))
          .toList();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  @Override
  public void store(Object key, Object value) {
    try {
      Path part = Files.createTempFile(folder, "part", "");
      try (var out = new ObjectOutputStream(Files.newOutputStream(part))) {
        out.writeObject(value);
      }
      Files.move(part, folder.resolve(key + SUFFIX), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  @Override
  public void storeAll(Map<Object, Object> entries) {
    entries.forEach(this::store);
  }

  @Override
  public void delete(Object key) {
    try {
      Files.deleteIfExists(folder.resolve(key + SUFFIX));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  @Override
  public void deleteAll(Collection<Object> keys) {
    keys.forEach(this::delete);
  }
}
