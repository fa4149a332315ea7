/** The settings of `--tuned`: Hazelcast and systemd as a team configures them to recover quickly without Quorate. */
export const TUNING = {
  /** `hazelcast.max.no.heartbeat.seconds`. */
  heartbeatS: 10,
  javaOptions: '-Dhazelcast.heartbeat.interval.seconds=1 -XX:+ExitOnOutOfMemoryError',
  unit: { restart: 'always' },
} as const;
