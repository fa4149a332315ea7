/**
 * Tests a manual switchover, without Quorate, between two groups of real members behind one listener. This file runs in
 * `npm run test:versions`. The lab scenarios cover failover with Quorate.
 */
import { mkdir, mkdtemp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import type { FailoverResult } from '../../../lab/checks/failover.ts';
import { enter } from '../../../lab/namespaces/enter.ts';
import { PATHS } from '../../../lab/setup/paths.ts';
import { prepare } from '../../../lab/setup/prepare.ts';
import { missingTools } from '../../../lab/setup/tools.ts';
import { isThorough } from '../hazelcast/selection.ts';

const runSwitchover = async (): Promise<FailoverResult> => {
  await prepare();
  await mkdir(PATHS.logs, { recursive: true });
  const logs = await mkdtemp(join(PATHS.logs, 'check-move-'));
  const result = join(logs, 'result.json');
  const exitCode = await enter(join(PATHS.lab, 'checks/failover.ts'), [logs, result]);
  if (exitCode !== 0) throw new Error(`the check ended with ${exitCode}; see ${logs}`);
  return JSON.parse(await readFile(result, 'utf8')) as FailoverResult;
};

describe.skipIf(!isThorough || missingTools().length > 0)('a manual switchover', () => {
  let found: FailoverResult;
  beforeAll(async () => {
    found = await runSwitchover();
  }, 600_000);

  it('goes to new members that list only each other', () => {
    const { newAddresses, newLists } = found;
    expect(newAddresses).toHaveLength(3);
    expect(Object.values(newLists)).toEqual([newAddresses, newAddresses, newAddresses]);
  });

  it('is verified beforehand by requests with the preview header', () => {
    expect(found.oldAddresses).toContain(found.servedBefore.users);
    expect(found.newAddresses).toContain(found.servedBefore.preview);
  });

  it('moves all traffic at once, and none back', () => {
    expect(found.flips).toBe(1);
    expect(found.leftovers).toEqual([]);
    expect(found.cluster).toHaveLength(3);
  });

  it('logs all users out, because no sessions were copied', () => {
    const { sessions, census } = found;
    expect(sessions.open).toBe(60);
    expect(sessions.held).toBe(60);
    const ends = census.sessions.map(({ end }) => end?.how ?? 'open');
    expect(ends.filter((how) => how === 'forced').length).toBeGreaterThanOrEqual(50);
    // Each of the 60 simulated users is logged out at most once, rather than once per request, because a user pauses
    // and then logs in again.
    expect(ends.filter((how) => how === 'forced').length).toBeLessThanOrEqual(60);
    expect(census.sessions.filter(({ end }) => end?.resurrected)).toEqual([]);
  });

  it('lets functions in the VPC reach DynamoDB, and no other AWS service', () => {
    expect(found.fromVpc.dynamodb).toBe(400);
    expect(found.fromVpc.others).toBeNull();
  });

  it("lets functions reach only what both their own and the members' security groups allow", () => {
    expect(found.fromVpc).toMatchObject({ application: 200, admin: null, dynamodbShut: null });
  });
});
