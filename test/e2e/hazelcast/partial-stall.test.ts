/**
 * Tests a member with one stuck partition thread among many. This file runs in `npm run test:versions`;
 * client-probe.test.ts covers one stuck thread out of two.
 */
import { describe, it } from 'vitest';
import { expectPartialStall } from './cases/stuck.ts';
import { RELEASES, type Release, withPartitionThreads } from './releases.ts';
import { isMissing, isThorough } from './selection.ts';
import { useClusterFixture } from './stage.ts';

/** The second octet of the members' loopback addresses (127.x.0.0/16). */
const NET = 125;

describe.skipIf(isMissing || !isThorough)('a member with 64 partition threads', () => {
  const release = withPartitionThreads(RELEASES.at(-1) as Release, 64);
  const stage = useClusterFixture(release, NET);

  it('is partially stalled while one of them is stuck', async () => {
    await stage.untilCanaries(stage.all(), 'ok');
    await expectPartialStall(release, stage.third());
  });
});
