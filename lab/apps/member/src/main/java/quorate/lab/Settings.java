package quorate.lab;

import java.nio.file.Path;
import java.util.Map;

/**
 * The API server's startup settings, which the host passes as environment variables.
 *
 * @param address the host's private address, to which the member and the API bind
 * @param clusterName members with another cluster name never join
 * @param runningInstances a file with one address per running instance and line (see {@link RunningInstances})
 * @param hasRest whether the member's REST API is on; Hazelcast's default is off
 * @param isLite whether the member holds no data (Hazelcast 3 and later)
 * @param sessionFormat the session map's `in-memory-format` (Hazelcast 3 and later)
 * @param bootDelayMs the delay before the application opens its port, to emulate a slow start
 */
record Settings(
    String address,
    String clusterName,
    Path runningInstances,
    boolean hasRest,
    boolean isLite,
    String sessionFormat,
    long bootDelayMs) {

  static Settings from(Map<String, String> environment) {
    return new Settings(
        required(environment, "ADDRESS"),
        environment.getOrDefault("CLUSTER_NAME", "lab"),
        Path.of(required(environment, "RUNNING_INSTANCES")),
        !environment.getOrDefault("REST_API", "on").equals("off"),
        environment.getOrDefault("LITE_MEMBER", "off").equals("on"),
        environment.getOrDefault("SESSION_FORMAT", "BINARY"),
        Long.parseLong(environment.getOrDefault("BOOT_DELAY_MS", "0")));
  }

  private static String required(Map<String, String> environment, String name) {
    String value = environment.get(name);
    if (value == null || value.isEmpty()) {
      throw new IllegalArgumentException("environment variable " + name + " is missing");
    }
    return value;
  }
}
