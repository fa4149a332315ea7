/** Reads and switches a Network Load Balancer's listener through the real SDK, and checks what blocks a switch. */
import { describe, expect, it } from 'vitest';
import { createActuator } from '../../../../src/aws/actions/actuator.ts';
import { createFailoverReader } from '../../../../src/aws/actions/failover-reader.ts';
import type { Fleet } from '../../../../src/config/fleet.ts';
import type { GroupAction } from '../../../../src/core/model/actions.ts';
import { useWire } from '../../../support/aws/use-wire.ts';
import { BLUE, GREEN, SETTINGS } from '../../../support/aws/wire-fleet.ts';
import { type WireAnswer, xml, xmlError } from '../../../support/aws/wire-server.ts';
import { BLUE_GREEN_FLEET, blueGreenAnswers, groupsXml, LISTENER } from '../../../support/aws/wire-standby.ts';

const { clients, inputsOf, answer } = useWire(blueGreenAnswers);
const clock = { nowMs: () => 1, sleep: async () => {} };
const ARN = LISTENER.replace('/app/', '/net/');
const FLEET: Fleet = { ...BLUE_GREEN_FLEET, routing: { kind: 'network', arn: ARN } };

const listener = (...targetGroups: readonly string[]): WireAnswer => {
  const actions = targetGroups.map(
    (arn) => `<member><Type>forward</Type><TargetGroupArn>${arn}</TargetGroupArn></member>`,
  );
  return xml(
    'DescribeListeners',
    `<Listeners><member><ListenerArn>${ARN}</ListenerArn><DefaultActions>${actions.join('')}</DefaultActions></member></Listeners>`,
  );
};
const NONE = xml('DescribeListeners', '<Listeners></Listeners>');

const read = async () => {
  const reader = createFailoverReader({ fleet: FLEET, settings: SETTINGS, clients: clients(), clock });
  return await reader!.routing(AbortSignal.timeout(10_000));
};
const perform = async (act: GroupAction) => {
  const parts = { fleet: FLEET, settings: SETTINGS, clients: clients(), clock };
  return await createActuator(parts).perform(act, 'blue', AbortSignal.timeout(10_000));
};

describe('the current routing', () => {
  it.each([
    ['to blue', [BLUE], 'blue'],
    ['to green', [GREEN], 'green'],
    ['to another target group', [`${BLUE}0`], null],
  ] as const)('%s', async (_, targetGroups, side) => {
    answer({ DescribeListeners: listener(...targetGroups) });
    expect(await read()).toEqual({ ok: true, value: { side, preview: null } });
    expect(inputsOf('DescribeListeners')[0]).toMatchObject({ 'ListenerArns.member.1': ARN });
  });

  it('is unknown when the listener does not exist', async () => {
    answer({ DescribeListeners: NONE });
    expect(await read()).toMatchObject({ ok: false, error: expect.stringMatching(/correct `r/) });
  });
});

describe('switch', () => {
  const act: GroupAction = { kind: 'switch', side: 'green' };

  it("points the listener at the group's only target group", async () => {
    answer({ DescribeListeners: listener(BLUE) });
    expect(await perform(act)).toMatchObject({ outcome: 'done' });
    expect(inputsOf('ModifyListener')).toMatchObject([
      { ListenerArn: ARN, 'DefaultActions.member.1.TargetGroupArn': GREEN },
    ]);
  });

  it.each<[string, Record<string, WireAnswer>, string]>([
    ['is there already', { DescribeListeners: listener(GREEN) }, 'done'],
    ['cannot be looked at', { DescribeListeners: xmlError('AccessDenied', 'no', 403) }, 'failed'],
    ['is throttled', { DescribeListeners: xmlError('Throttling', 'slow') }, 'deferred'],
    ['has no target group', { DescribeAutoScalingGroups: groupsXml([BLUE], []) }, 'failed'],
    ['has two target groups', { DescribeAutoScalingGroups: groupsXml([BLUE], [GREEN, `${GREEN}0`]) }, 'failed'],
  ])('changes nothing when a group %s', async (_, answers, outcome) => {
    answer({ DescribeListeners: listener(BLUE), ...answers });
    expect(await perform(act)).toMatchObject({ outcome });
    expect(inputsOf('ModifyListener')).toEqual([]);
  });
});

it('neither creates nor deletes a verification rule', async () => {
  expect(await perform({ kind: 'preview', side: 'green' })).toMatchObject({ outcome: 'failed' });
  expect(await perform({ kind: 'endPreview', side: 'green' })).toMatchObject({ outcome: 'done' });
});
