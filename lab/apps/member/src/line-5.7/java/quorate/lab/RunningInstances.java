package quorate.lab;

import com.hazelcast.cluster.Address;
import com.hazelcast.config.properties.PropertyDefinition;
import com.hazelcast.logging.ILogger;
import com.hazelcast.spi.discovery.AbstractDiscoveryStrategy;
import com.hazelcast.spi.discovery.DiscoveryNode;
import com.hazelcast.spi.discovery.DiscoveryStrategy;
import com.hazelcast.spi.discovery.DiscoveryStrategyFactory;
import com.hazelcast.spi.discovery.SimpleDiscoveryNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Discovers members as hazelcast-aws does, through the same discovery SPI: it lists all running instances, or those of
 * one group. The addresses come from a file that the lab's hypervisor maintains, instead of DescribeInstances.
 */
final class RunningInstances extends AbstractDiscoveryStrategy {
  private final Path file;

  private RunningInstances(ILogger logger, Path file) {
    super(logger, Map.of());
    this.file = file;
  }

  @Override
  public Iterable<DiscoveryNode> discoverNodes() {
    if (!Files.exists(file)) {
      return List.of(); // no instance has the discovery tag
    }
    try {
      return Files.readAllLines(file).stream().map(RunningInstances::node).toList();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  private static DiscoveryNode node(String address) {
    try {
      return new SimpleDiscoveryNode(new Address(address, Cluster.PORT));
    } catch (UnknownHostException error) {
      throw new UncheckedIOException(error);
    }
  }

  /** Creates the strategy for one address file. */
  record Factory(Path file) implements DiscoveryStrategyFactory {
    @Override
    public Class<? extends DiscoveryStrategy> getDiscoveryStrategyType() {
      return RunningInstances.class;
    }

    @Override
    @SuppressWarnings("rawtypes") // the interface declares a raw type
    public DiscoveryStrategy newDiscoveryStrategy(
        DiscoveryNode localNode, ILogger logger, Map<String, Comparable> properties) {
      return new RunningInstances(logger, file);
    }

    @Override
    public Collection<PropertyDefinition> getConfigurationProperties() {
      return List.of();
    }
  }
}
