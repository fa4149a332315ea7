package quorate.versions;

import com.hazelcast.core.HazelcastInstance;

/** 2.x has one thread for all partition work, which cannot be kept busy from outside, so this class suspends it. */
final class Stick {
  private Stick() {}

  static void all(HazelcastInstance instance) throws ReflectiveOperationException {
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().contains("ServiceThread")) {
        // Thread.suspend throws from Java 20 on, and a later version will remove it.
        Thread.class.getMethod("suspend").invoke(thread);
      }
    }
  }
}
