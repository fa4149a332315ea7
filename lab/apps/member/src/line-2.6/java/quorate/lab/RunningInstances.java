package quorate.lab;

import com.hazelcast.config.TcpIpConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Discovers members as 2.x does on EC2: it lists the running instances whenever the member joins or searches for
 * another part of a split cluster. 2.x has no discovery SPI, so this class replaces the address list that the TCP
 * joiner reads each time. The addresses come from a file that the lab's hypervisor maintains, instead of
 * DescribeInstances.
 */
@SuppressWarnings("serial") // the superclass is Serializable, but a joiner's list is never serialised
final class RunningInstances extends TcpIpConfig {
  private final Path file;

  RunningInstances(Path file) {
    this.file = file;
    setEnabled(true);
  }

  @Override
  public List<String> getMembers() {
    if (!Files.exists(file)) {
      return List.of(); // no instance has the discovery tag
    }
    try {
      return Files.readAllLines(file);
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
