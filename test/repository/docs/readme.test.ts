/** Checks that the README's sample output matches what Quorate prints. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { State } from '../../../src/core/model/state.ts';
import type { GroupState, MemberState } from '../../../src/core/model/stored/group.ts';
import { NOW_MS, quorate, watched } from '../../support/cli/cli.ts';

const VICTIM = 'i-0a1b2c3d4e5f60002';

const memberState = (condition: MemberState['condition'], address: string): MemberState => ({
  address,
  firstSeenMs: 0,
  hasWorked: true,
  worksSinceMs: null,
  failingSinceMs: null,
  owed: {},
  streaks: {},
  listedSinceMs: 0,
  lastView: null,
  view: null,
  uuid: '',
  uuidSinceMs: 0,
  coreUuid: null,
  strayingSinceMs: null,
  canaryPartition: null,
  tagged: true,
  condition,
  conditionSinceMs: NOW_MS - 4_000,
  missingSinceMs: null,
});

const DEGRADED: Partial<GroupState> = {
  cluster: 'Degraded',
  clusterSinceMs: NOW_MS - 4_000,
  nodes: { [VICTIM]: memberState('Zombie', '10.77.2.4') },
};
const WHILE_REPLACED: Partial<State> = {
  summary: {
    atMs: NOW_MS - 2_000,
    mode: 'act',
    failover: 'tell',
    because: '2 of 3 members healthy (quorum: 2)',
    holds: [],
    suspects: [],
  },
  evictions: [
    {
      fence: 7,
      instanceId: VICTIM,
      address: '10.77.2.4',
      condition: 'Zombie',
      failingSinceMs: NOW_MS - 14_000,
      startedAtMs: NOW_MS - 4_000,
      confirmedAtMs: NOW_MS - 3_000,
      evictedAtMs: NOW_MS - 1_000,
      begunBy: 'tolerance',
      orderId: null,
      rungs: [],
    },
  ],
};

it('shows the first lines of quorate status as they are printed', async () => {
  const readme = readFileSync('README.md', 'utf8');
  const [, sample] = /```\n\$ npx quorate status\n([^`]+)```/.exec(readme) ?? [];

  const { out } = await quorate('status', '--store', await watched(WHILE_REPLACED, DEGRADED));

  expect(out.startsWith(sample ?? 'no sample')).toBe(true);
});
