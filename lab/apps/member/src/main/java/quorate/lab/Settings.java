package quorate.lab;

import java.nio.file.Path;
import java.util.Map;

/**
 * What the host tells its API server at start, by environment variables.
 *
 * @param address the host's private address: what the member and the API bind to
 * @param clusterName members with another cluster name never join
 * @param runningInstances file with the addresses of all running instances, one a line (see {@link RunningInstances})
 * @param hasRest whether the member has its REST API on; Hazelcast's default is off
 * @param isLite whether the member holds no data, from Hazelcast 3 on
 * @param sessionFormat the session map's `in-memory-format`, from Hazelcast 3 on
 * @param bootDelayMs a slow application: how long it takes before it even opens its port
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
