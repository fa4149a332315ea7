/**
 * The only comparison with tuned Hazelcast so far. The benchmark's plan has no tuned runs, and the results of these were not
 * kept, so the figures are quoted here. Delete this file when the plan measures them.
 */
import { table } from './figures.ts';

export const tunedSection = (): readonly string[] => [
  '## Tuned Hazelcast',
  '',
  'These figures are indicative. They were measured separately on commit af8930d (version 0.1.0), once each, and watched for only 90 s, which is too short to see a merge.',
  'Both columns have a heartbeat every second with a timeout of 10 s, and ELB health checks. `npm run lab -- SCENARIO --tuned --elb --controller aws-only` (or `on`) plays such a run today.',
  '',
  ...table(
    ['fault', 'without Quorate', 'with Quorate'],
    [
      ['a member hangs', '18.5 s, 559 failed requests', '10.6 s, 283 failed requests'],
      [
        'a pause of 20 s',
        '11.8 s, 365 failed requests, 22 logouts',
        '10.2 s, 274 failed requests, 26 logouts',
      ],
      [
        'partition threads are stuck',
        'not within 90 s, 3,567 failed requests',
        '9.2 s, 185 failed requests',
      ],
    ],
  ),
  '',
  'The pause shows no gain: Quorate logged out more users, and in an earlier run on a busy machine it was slower (13.5 s against 11.7 s).',
];
