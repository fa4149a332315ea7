package quorate.lab;

import com.hazelcast.core.HazelcastInstance;

/**
 * Unsupported on 2.x: one service thread handles all partitions and also sends the heartbeats, so blocking its
 * partitions hangs the whole member.
 */
final class PartitionBlock {
  private static final String WHY = "Hazelcast 2.x has no partition threads";

  PartitionBlock(HazelcastInstance hazelcast) {}

  long one() {
    throw new UnsupportedOperationException(WHY);
  }

  long all() {
    throw new UnsupportedOperationException(WHY);
  }
}
