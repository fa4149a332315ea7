/**
 * Tests additional rules and listeners that forward to the active group. A failover either switches them together with
 * the main rule, or does not start.
 */
import { describe, expect, it } from 'vitest';
import { createActuator } from '../../../../src/aws/actions/actuator.ts';
import { createFailoverReader } from '../../../../src/aws/actions/failover-reader.ts';
import type { GroupAction } from '../../../../src/core/model/actions.ts';
import { useWire } from '../../../support/aws/use-wire.ts';
import { BLUE, GREEN, SETTINGS } from '../../../support/aws/wire-fleet.ts';
import { xmlError } from '../../../support/aws/wire-server.ts';
import {
  BLUE_GREEN_FLEET,
  blueGreenAnswers,
  groupsXml,
  LISTENER,
  listenersXml,
  networkListenerXml,
  RULE,
  rulesXml,
  tagsXml,
  targetGroupXml,
} from '../../../support/aws/wire-standby.ts';

const { clients, wire, inputsOf, answer } = useWire(blueGreenAnswers);
const clock = { nowMs: () => 1, sleep: async () => {} };
const PATH_RULE = `${RULE}0`;
const PLAIN = LISTENER.replace(/[^/]+$/, 'aaaaaaaaaaaaaaaa');

const read = async () => {
  const reader = createFailoverReader({
    fleet: BLUE_GREEN_FLEET,
    settings: SETTINGS,
    clients: clients(),
    clock,
  });
  return await reader!.routing(AbortSignal.timeout(10_000));
};
const perform = async (act: GroupAction) => {
  const parts = { fleet: BLUE_GREEN_FLEET, settings: SETTINGS, clients: clients(), clock };
  return await createActuator(parts).perform(act, 'blue', AbortSignal.timeout(10_000));
};
const changes = () =>
  wire()
    .calls.filter(({ action }) => action.startsWith('Modify'))
    .map(({ input }) => input['RuleArn'] ?? input['ListenerArn']);

const path = (weights: Readonly<Record<string, number>>) => ({
  arn: PATH_RULE,
  priority: '5',
  weights,
});
const withPath = { DescribeRules: rulesXml({}, path({ [BLUE]: 1 })) };
const tagged = { DescribeTags: tagsXml({ [PATH_RULE]: 'shop' }) };
const toGreen: GroupAction = { kind: 'switch', side: 'green' };

describe('a path rule that forwards to the same group', () => {
  it('is reported while it may not be changed', async () => {
    answer({ ...withPath, DescribeTags: tagsXml({ [PATH_RULE]: 'another' }) });
    expect(await read()).toEqual({
      ok: true,
      value: { side: 'blue', preview: null, stranded: [PATH_RULE] },
    });
  });

  it("is switched before the main rule when it has the fleet's tag", async () => {
    answer({ ...withPath, ...tagged });
    expect(await read()).toEqual({ ok: true, value: { side: 'blue', preview: null } });
    expect(await perform(toGreen)).toMatchObject({ outcome: 'done' });
    expect(changes()).toEqual([PATH_RULE, LISTENER]);
    expect(inputsOf('ModifyRule')[0]).toMatchObject({
      'Actions.member.1.ForwardConfig.TargetGroups.member.1.TargetGroupArn': GREEN,
    });
  });

  it('is found although another rule was deleted since the rules were read', async () => {
    const gone = `${RULE}9`;
    answer({
      DescribeRules: rulesXml({}, path({ [BLUE]: 1 }), { arn: gone, priority: '9' }),
      DescribeTags: [
        xmlError('RuleNotFound', `One or more rules not found: ${gone}`),
        tagsXml({ [PATH_RULE]: 'shop' }),
        xmlError('RuleNotFound', `One or more rules not found: ${gone}`),
      ],
    });
    expect(await read()).toEqual({
      ok: true,
      value: { side: 'blue', preview: null, stranded: [gone] },
    });
  });

  it('does not stop the switch when it is deleted in the middle of it', async () => {
    answer({ ...withPath, ...tagged, ModifyRule: xmlError('RuleNotFound', 'not found') });
    expect(await perform(toGreen)).toMatchObject({ outcome: 'done' });
    expect(changes()).toEqual([PATH_RULE, LISTENER]);
  });

  it('prevents the switch when it cannot be changed', async () => {
    answer({ ...withPath, ...tagged, ModifyRule: xmlError('AccessDenied', 'no', 403) });
    expect(await perform(toGreen)).toMatchObject({ outcome: 'failed' });
    expect(changes()).toEqual([PATH_RULE]);
  });

  it('is detected as already switched, and is switched back', async () => {
    answer({ DescribeRules: rulesXml({}, path({ [GREEN]: 1 })), ...tagged });
    expect(await read()).toMatchObject({ value: { side: 'blue', isHalf: true } });
    expect(await perform({ kind: 'switch', side: 'blue' })).toMatchObject({ outcome: 'done' });
    expect(changes()).toEqual([PATH_RULE]);
  });
});

describe('another listener of the load balancer', () => {
  const rules = { DescribeListeners: listenersXml(LISTENER, PLAIN), DescribeRules: rulesXml({}) };

  it('is switched when it has its own tag', async () => {
    answer({ ...rules, DescribeTags: tagsXml({ [PLAIN]: 'shop' }) });
    expect(await perform(toGreen)).toMatchObject({ outcome: 'done' });
    expect(changes()).toEqual([PLAIN, LISTENER]);
  });

  it('is not assumed to be absent when access is denied', async () => {
    answer({ ...rules, DescribeListeners: xmlError('AccessDenied', 'no', 403) });
    expect(await read()).toMatchObject({ ok: false, error: expect.stringContaining('DescribeListeners') });
  });
});

describe('a separate load balancer for an admin port', () => {
  const admin = (arn: string) => arn.replace('targetgroup/', 'targetgroup/admin-');
  const inner = LISTENER.replace('/app/web/', '/net/inner/');
  const innerBalancer = inner.replace(':listener/', ':loadbalancer/').replace(/\/[^/]+$/, '');
  const answers = {
    DescribeAutoScalingGroups: groupsXml([BLUE, admin(BLUE)], [GREEN, admin(GREEN)]),
    DescribeTargetGroups: [
      targetGroupXml(BLUE, 8080),
      targetGroupXml(admin(BLUE), 9090, innerBalancer),
      targetGroupXml(GREEN, 8080),
      targetGroupXml(admin(GREEN), 9090),
    ],
    DescribeListeners: [listenersXml(LISTENER), networkListenerXml(inner, admin(BLUE))],
  };

  it('is found through the target groups, and reported while it may not be changed', async () => {
    answer(answers);
    expect(await read()).toMatchObject({ value: { side: 'blue', stranded: [inner] } });
  });

  it('is left out of the verification rule, which AWS would otherwise refuse', async () => {
    answer({ ...answers, DescribeTags: tagsXml({ [inner]: 'shop' }) });
    expect(await perform({ kind: 'preview', side: 'green' })).toMatchObject({ outcome: 'done' });
    expect(JSON.stringify(inputsOf('CreateRule'))).not.toContain('admin-');
  });

  it('is switched to its own counterpart', async () => {
    answer({ ...answers, DescribeTags: tagsXml({ [inner]: 'shop' }) });
    expect(await perform(toGreen)).toMatchObject({ outcome: 'done' });
    expect(inputsOf('ModifyListener')).toEqual([
      expect.objectContaining({
        ListenerArn: inner,
        'DefaultActions.member.1.TargetGroupArn': admin(GREEN),
      }),
      expect.objectContaining({ ListenerArn: LISTENER }),
    ]);
  });
});
