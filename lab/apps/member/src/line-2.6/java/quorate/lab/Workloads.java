package quorate.lab;

import com.hazelcast.core.HazelcastInstance;

/** These workloads occupy partition threads, which Hazelcast 2.x does not have. */
final class Workloads {
  private static final String WHY = "Hazelcast 2.x has no partition threads";

  Workloads(HazelcastInstance hazelcast) {}

  long poison(String owner) {
    throw new UnsupportedOperationException(WHY);
  }

  long hotKey(String owner) {
    throw new UnsupportedOperationException(WHY);
  }

  long browse() {
    throw new UnsupportedOperationException(WHY);
  }

  long end() {
    throw new UnsupportedOperationException(WHY);
  }
}
