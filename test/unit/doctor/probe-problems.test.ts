/** Tests that doctor blames the network or a setting only when the member is not the cause. */
import { describe, expect, it } from 'vitest';
import type { Fleet } from '../../../src/config/fleet.ts';
import type { FleetNetwork } from '../../../src/doctor/aws/security-groups.ts';
import { openMemberPort } from '../../../src/doctor/fixes.ts';
import { type ProbeProblem, problemsIn } from '../../../src/doctor/fleet/probe-problems.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import {
  hung,
  killed,
  NO_ANSWER,
  NO_CONNECTION,
  REFUSED,
  vanished,
  works,
  zombie,
} from '../../support/core/observations.ts';
import { evaluateScene } from '../../support/evaluation.ts';

type Responses = typeof hung;

const SHOP: Fleet = { ...FLEET, application: { port: 8080, path: '/health', https: false } };
const healthy = works(1, 2, 3);

/** The problems of member 1, which has been healthy until now. */
const problemsOf = (own: Responses, peer: Responses = healthy): readonly ProbeProblem[] => {
  const [round] = evaluateScene({ sights: { 1: own, 2: peer, 3: healthy } }).observation.rounds;
  const findings = round !== undefined && 'findings' in round ? round.findings : {};
  return problemsIn(SHOP, findings['i-1']!, Object.values(findings), false);
};

describe('the problems of a member', () => {
  it.each([
    ['accepts connections', hung],
    ['has a full backlog on its member port', { ...vanished, application: NO_ANSWER }],
  ])('say only that a hung JVM is unresponsive, if it %s', (_, responses) => {
    expect(problemsOf(responses)).toEqual([
      { id: 'member', what: 'is unresponsive', fix: 'see npx --no-install quorate explain' },
    ]);
  });

  it.each([
    ['has exited', killed],
    ['closes every connection', zombie],
  ])('blame no endpoint of a JVM that %s', (_, responses) => {
    expect(problemsOf(responses)).toMatchObject([{ id: 'member', fix: expect.stringContaining('quorate explain') }]);
  });

  it('blame the health page for a timeout, unless a peer has failed', () => {
    const waiting = { ...healthy, application: NO_ANSWER };

    expect(problemsOf(waiting)).toMatchObject([{ fix: expect.stringContaining('set application.path') }]);
    expect(problemsOf(waiting, hung)).toEqual([]);
    expect(problemsOf({ ...healthy, application: REFUSED }, hung)).toMatchObject([{ id: 'application' }]);
  });

  it('blame the network for a silent port only if the JVM shows that it runs', () => {
    expect(problemsOf({ ...vanished, application: healthy.application })).toMatchObject([
      { fix: 5701, mayBeDown: false },
    ]);
    expect(problemsOf({ ...healthy, application: NO_CONNECTION })).toMatchObject([{ fix: 8080, mayBeDown: false }]);
    expect(problemsOf(vanished)).toMatchObject([
      { fix: 5701, mayBeDown: true },
      { fix: 8080, mayBeDown: true },
    ]);
  });
});

describe('the fix for a silent port', () => {
  const fixOf = async (isAdmitted: boolean, mayBeDown: boolean): Promise<string> => {
    const group = { id: 'sg-1', admits: () => isAdmitted, reaches: () => true };
    const network = { probers: [group], nodes: [group], balancer: [] } as unknown as FleetNetwork;
    const context = { own: { region: 'eu-central-1' } as never, network: async () => network };
    return (await openMemberPort(context, 5701, mayBeDown)).fix;
  };

  it('is the missing rule, if there is one', async () => {
    expect(await fixOf(false, true)).toMatch(/^open port 5701 from the probers' security group/);
  });

  it('begins with the network ACLs only for a member that runs', async () => {
    expect(await fixOf(true, false)).toMatch(/^open port 5701 in the network ACLs/);
    expect(await fixOf(true, true)).toMatch(/^the JVM may hang.*quorate explain\. Only if the member serves users/);
  });
});
