/**
 * Scenarios without a job of their own, because other jobs or simulations make each of their assertions, also those
 * about real members. `npm run lab` and the benchmark still play them. test/repository/tools/jobs.test.ts checks that
 * everything named here exists.
 */

/** A job's name, or a test file with the title of a test or story in it. */
type Cover = string | readonly [file: string, title: string];

export const COVERED: Readonly<Record<string, readonly Cover[]>> = {
  'hung-master': ['scenario.long-life', 'eviction'],
  'host-vanishes': [
    'scenario.long-life',
    'scenario.the-incident-host',
    ['test/simulation/stories/pinned/singles.txt', 'host-gone 2 of 3 |'],
  ],
  'majority-hang': ['scenario.long-life'],
  'majority-pause': ['scenario.long-life'],
  'crash-loop': ['scenario.recommended.crash-loop', 'scenario.restarted-member'],
  'poison-call-restart': [
    'scenario.recommended.poison-call-restart',
    'scenario.poison-call-master',
    'scenario.poison-call',
  ],
  'database-stalls-restart': ['scenario.recommended.database-stalls-restart', 'scenario.database-stalls'],
  'spot-two': [
    'scenario.large.spot-two',
    'scenario.spot-without-capacity',
    ['test/simulation/stories/pinned/named.txt', 'spot-two |'],
  ],
  'two-controllers': [
    ['test/integration/eviction/eviction.test.ts', 'evicts once although new controllers keep starting'],
    'scenario.controller-dies',
  ],
  'large-zone': [
    'scenario.large-zone-with-master',
    'scenario.two-hosts-vanish',
    ['test/simulation/long-timelines/large-fleets.test.ts', 'one plan fences them until their instances are gone'],
  ],
  'total-loss': [
    'scenario.total-loss-vault',
    'scenario.ec2-terminates',
    ['test/simulation/stories/pinned/named.txt', 'all crash, standby |'],
  ],
  'total-loss-slow-boot': [
    'scenario.total-loss-vault',
    'scenario.rebuild-elb',
    ['test/simulation/failover/second-fault.test.ts', 'gives the standby the boot time that it needs'],
    ['test/simulation/stories/pinned/named.txt', 'EC2 ends all three |'],
  ],
  rebuild: ['scenario.rebuild-elb', ['test/simulation/stories/pinned/named.txt', 'all crash, rebuild |']],
  waves: [
    'scenario.repeated-pauses',
    'scenario.retiring-instance',
    ['test/simulation/stories/pinned/singles.txt', 'waves 2 of 3 |'],
  ],
  'short-pause': [
    'scenario.real-gc',
    'scenario.long-life',
    ['test/simulation/stories/pinned/singles.txt', 'gc 2 of 3 |'],
  ],
  'second-hangs': [
    ['test/simulation/timelines/remediation/finishing.test.ts', 'a member that hangs while the victim of an earlier'],
    'scenario.the-incident',
    'scenario.hung-member-elb',
  ],
  'hangs-while-replacing': [
    [
      'test/simulation/timelines/remediation/replacement.test.ts',
      'keeps no other member from being evicted while its instance drains',
    ],
    ['test/simulation/timelines/diagnosis/ordinary-days.test.ts', 'is evicted: three members fill three slots'],
    'scenario.ordered-replacement',
    'scenario.split-brain-protection',
  ],
  'fails-again': [
    ['test/simulation/stories/pinned/named.txt', 'restart: hangs again |'],
    ['test/simulation/stories/pinned/named.txt', 'restart: the service fails again |'],
    'scenario.several-events',
  ],
  'rolling-restart': [
    ['test/simulation/stories/pinned/named.txt', 'a rolling deploy |'],
    'scenario.ordinary-day',
    'scenario.stopped-member',
  ],
  'scale-in-one': [
    ['test/simulation/stories/departures.test.ts', '%s loses nothing, and is left alone'],
    ['test/simulation/stories/pinned/named.txt', 'a scale-in by one |'],
    'scenario.scale-in-two',
  ],
};
