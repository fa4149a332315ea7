/** Reads and switches traffic routing through the real SDK. */
import { describe, expect, it } from 'vitest';
import { createActuator } from '../../../../src/aws/actions/actuator.ts';
import { createFailoverReader } from '../../../../src/aws/actions/failover-reader.ts';
import type { Fleet } from '../../../../src/config/fleet.ts';
import type { GroupAction } from '../../../../src/core/model/actions.ts';
import type { Routing } from '../../../../src/core/model/observed/failover.ts';
import { useWire } from '../../../support/aws/use-wire.ts';
import { BLUE, GREEN, SETTINGS } from '../../../support/aws/wire-fleet.ts';
import { type WireAnswer, xml, xmlError } from '../../../support/aws/wire-server.ts';
import {
  AUTHENTICATE,
  BLUE_GREEN_FLEET,
  blueGreenAnswers,
  groupsXml,
  LISTENER,
  PREVIEW,
  RULE,
  rulesXml,
  tagsXml,
  targetGroupXml,
} from '../../../support/aws/wire-standby.ts';

const { clients, inputsOf, answer } = useWire(blueGreenAnswers);
const clock = { nowMs: () => 1, sleep: async () => {} };
const OTHER = `${BLUE}0`;
const BY_RULE: Fleet = {
  ...BLUE_GREEN_FLEET,
  routing: { kind: 'application', arn: RULE, port: 80, isSecure: false },
};

const read = async (fleet: Fleet = BLUE_GREEN_FLEET) => {
  const reader = createFailoverReader({ fleet, settings: SETTINGS, clients: clients(), clock });
  if (reader === null) throw new Error('there is nothing to read');
  return await reader.routing(AbortSignal.timeout(10_000));
};

const perform = async (act: GroupAction, fleet: Fleet = BLUE_GREEN_FLEET) => {
  const parts = { fleet, settings: SETTINGS, clients: clients(), clock };
  return await createActuator(parts).perform(act, 'blue', AbortSignal.timeout(10_000));
};

const ALL_CHANGES = ['CreateRule', 'DeleteRule', 'ModifyListener', 'ModifyRule'];
const changes = () => ALL_CHANGES.filter((action) => inputsOf(action).length > 0);

describe('the current routing', () => {
  it.each<[string, WireAnswer, Routing]>([
    ['all to blue', rulesXml({}), { side: 'blue', preview: null }],
    ['all to green', rulesXml({ weights: { [GREEN]: 1 } }), { side: 'green', preview: null }],
    ['weight 0 is nothing', rulesXml({ weights: { [BLUE]: 0, [GREEN]: 7 } }), { side: 'green', preview: null }],
    ['some to each', rulesXml({ weights: { [BLUE]: 9, [GREEN]: 1 } }), { side: null, preview: null }],
    ['some to another target group', rulesXml({ weights: { [BLUE]: 1, [OTHER]: 1 } }), { side: null, preview: null }],
    ['nowhere', rulesXml({ weights: {} }), { side: null, preview: null }],
    [
      'beside a rule for verifying',
      rulesXml({}, { arn: PREVIEW, priority: '1', header: 'shop', weights: { [GREEN]: 1 } }),
      { side: 'blue', preview: 'green' },
    ],
    [
      "beside another fleet's rule for verifying",
      rulesXml({}, { arn: PREVIEW, priority: '1', header: 'other', weights: { [OTHER]: 1 } }),
      { side: 'blue', preview: null },
    ],
  ])('%s', async (_, rules, value) => {
    answer({ DescribeRules: rules });
    expect(await read()).toEqual({ ok: true, value });
    expect(inputsOf('DescribeRules')[0]).toMatchObject({ ListenerArn: LISTENER });
  });

  it('is read from the rule that the fleets file names', async () => {
    answer({
      DescribeRules: rulesXml({ weights: { [OTHER]: 1 }, arn: PREVIEW }, { priority: '7' }),
    });
    expect(await read(BY_RULE)).toMatchObject({ ok: true, value: { side: 'blue' } });
    expect(inputsOf('DescribeRules')[0]).toMatchObject({ ListenerArn: LISTENER });
  });

  it.each<[string, Record<string, WireAnswer>, RegExp]>([
    ['a rule that is gone', { DescribeRules: rulesXml({ arn: PREVIEW }) }, /correct `routing`/],
    [
      'one target group for both sides',
      { DescribeAutoScalingGroups: groupsXml([BLUE], [BLUE]) },
      /give each one of its own/,
    ],
    [
      'a denied call',
      { DescribeRules: xmlError('AccessDenied', 'no', 403) },
      /AWS denied elasticloadbalancing:DescribeRules/,
    ],
  ])('is not known for %s', async (_, answers, error) => {
    answer(answers);
    const reading = await read(BY_RULE);
    expect(reading.ok ? '' : reading.error).toMatch(error);
  });

  it.each([
    ['verify', { cause: 'request', reason: 'the listener requires a client certificate' }],
    ['passthrough', undefined],
  ])('names mutual TLS in mode %s as an obstacle, or not', async (mode, obstacle) => {
    const listener = `<ListenerArn>${LISTENER}</ListenerArn><MutualAuthentication><Mode>${mode}</Mode></MutualAuthentication>`;
    answer({
      DescribeListeners: xml('DescribeListeners', `<Listeners><member>${listener}</member></Listeners>`),
    });
    const routing = { kind: 'application', arn: LISTENER, port: 443, isSecure: true } as const;
    expect(await read({ ...BLUE_GREEN_FLEET, routing })).toEqual({
      ok: true,
      value: { side: 'blue', preview: null, obstacle },
    });
  });

  it.each([
    ['/check', undefined],
    ['/earlier', { cause: 'request', reason: expect.stringContaining('path to verify was changed') }],
  ])('reports whether the request matches a verification rule for %s', async (path, obstacle) => {
    const rule = { arn: PREVIEW, priority: '1', header: 'shop', weights: { [GREEN]: 1 }, path };
    answer({ DescribeRules: rulesXml({}, rule) });
    expect(await read()).toEqual({ ok: true, value: { side: 'blue', preview: 'green', obstacle } });
  });

  const responds = (status: number): string =>
    `<member><Type>fixed-response</Type><FixedResponseConfig><StatusCode>${status}</StatusCode></FixedResponseConfig></member>`;
  const REDIRECTS = '<member><Type>redirect</Type></member>';

  // An earlier rule may intercept the verification request. A 3xx or 4xx response clearly comes from that rule, but any
  // other status could be mistaken for a response from the new group.
  it.each([
    ['redirects', [REDIRECTS], 'path', 1],
    ['responds with 403', [responds(403)], 'path', 1],
    ['responds with 200', [responds(200)], 'request', 1],
    ['responds with 503', [responds(503)], 'request', 1],
    ['responds with 200 behind one that redirects', [REDIRECTS, responds(200)], 'request', 2],
  ])('names an earlier rule that %s', async (_, actions, cause, priority) => {
    const earlier = actions.map((each, n) => ({
      arn: `${RULE}${n}`,
      priority: `${n + 1}`,
      weights: {},
      actions: each,
    }));
    answer({ DescribeRules: rulesXml({}, ...earlier) });
    const reason = expect.stringContaining(`priority ${priority} may match`);
    expect(await read()).toMatchObject({ ok: true, value: { obstacle: { cause, reason } } });
  });

  it('is not read in a fleet without routing', () => {
    const fleet = { ...BLUE_GREEN_FLEET, routing: null, standby: null };
    expect(createFailoverReader({ fleet, settings: SETTINGS, clients: clients(), clock })).toBeNull();
  });
});

describe('switch', () => {
  const act: GroupAction = { kind: 'switch', side: 'green' };

  it("changes the listener's forward, and nothing else of its default action", async () => {
    answer({ DescribeRules: rulesXml({ sticky: true, actions: AUTHENTICATE }) });
    expect(await perform(act)).toMatchObject({ kind: 'switch', outcome: 'done' });
    const [input] = inputsOf('ModifyListener');
    expect(input).toMatchObject({
      ListenerArn: LISTENER,
      'DefaultActions.member.1.Type': 'authenticate-oidc',
      'DefaultActions.member.1.AuthenticateOidcConfig.UseExistingClientSecret': 'true',
      'DefaultActions.member.2.Type': 'forward',
      'DefaultActions.member.2.Order': '2',
      'DefaultActions.member.2.ForwardConfig.TargetGroups.member.1.TargetGroupArn': GREEN,
      'DefaultActions.member.2.ForwardConfig.TargetGroupStickinessConfig.DurationSeconds': '3600',
    });
    expect(JSON.stringify(input)).not.toContain(BLUE);
    expect(changes()).toEqual(['ModifyListener']);
  });

  it('changes the rule where the fleets file names one', async () => {
    answer({ DescribeRules: rulesXml({ arn: PREVIEW }, { priority: '7' }) });
    expect(await perform(act, BY_RULE)).toMatchObject({ outcome: 'done' });
    expect(inputsOf('ModifyRule')).toMatchObject([
      {
        RuleArn: RULE,
        'Actions.member.1.ForwardConfig.TargetGroups.member.1.TargetGroupArn': GREEN,
      },
    ]);
    expect(changes()).toEqual(['ModifyRule']);
  });

  it('changes nothing when traffic already goes to that group', async () => {
    answer({ DescribeRules: rulesXml({ weights: { [GREEN]: 1 } }) });
    expect(await perform(act)).toMatchObject({ outcome: 'done' });
    expect(changes()).toEqual([]);
  });

  it.each<[string, Record<string, WireAnswer>, string]>([
    ['a lost reply', { ModifyListener: 'loseReply' }, 'unknown'],
    ['a throttled change', { ModifyListener: xmlError('Throttling', 'slow down') }, 'deferred'],
    ['a denied change', { ModifyListener: xmlError('AccessDenied', 'no', 403) }, 'failed'],
    ['a throttled look before', { DescribeRules: xmlError('Throttling', 'slow') }, 'deferred'],
    ['a group without a target group', { DescribeAutoScalingGroups: groupsXml([BLUE], []) }, 'failed'],
  ])('%s', async (_, answers, outcome) => {
    answer(answers);
    expect(await perform(act)).toMatchObject({ outcome });
  });
});

describe('with an additional target group for an admin port', () => {
  const admin = (arn: string) => arn.replace('targetgroup/', 'targetgroup/admin-');
  const both = (arn: string) => [arn, admin(arn)];
  const answers = {
    DescribeAutoScalingGroups: groupsXml(both(BLUE), both(GREEN)),
    DescribeTargetGroups: [...both(BLUE), ...both(GREEN)].map((arn) =>
      targetGroupXml(arn, arn.includes('admin-') ? 9090 : 8080),
    ),
  };

  it.each([
    ['switch', 'ModifyListener', 'DefaultActions'],
    ['preview', 'CreateRule', 'Actions'],
  ] as const)('%s forwards to the counterpart of the target group that serves users', async (kind, call, of) => {
    answer(answers);
    expect(await perform({ kind, side: 'green' })).toMatchObject({ outcome: 'done' });
    const [input = {}] = inputsOf(call);
    expect(input[`${of}.member.1.ForwardConfig.TargetGroups.member.1.TargetGroupArn`]).toBe(GREEN);
    expect(JSON.stringify(input)).not.toContain('admin-');
  });

  const switchedTo = async (DescribeTargetGroups: (arn: string) => WireAnswer): Promise<unknown> => {
    const of = ({ 'TargetGroupArns.member.1': arn }: Readonly<Record<string, unknown>>) =>
      DescribeTargetGroups(String(arn));
    answer({ ...answers, DescribeTargetGroups: of });
    expect(await perform({ kind: 'switch', side: 'green' })).toMatchObject({ outcome: 'done' });
    const key = 'DefaultActions.member.1.ForwardConfig.TargetGroups.member.1.TargetGroupArn';
    return inputsOf('ModifyListener')[0]?.[key];
  };
  const portOf = (arn: string) => (arn.includes('admin-') ? 9090 : 8080);

  it('the counterpart may have another health check', async () => {
    const pathOf = (arn: string) => (arn === BLUE ? '/health' : '/actuator/health');
    expect(await switchedTo((arn) => targetGroupXml(arn, portOf(arn), '', pathOf(arn)))).toBe(GREEN);
  });

  it('the health check identifies the counterpart when two have the same port', async () => {
    const pathOf = (arn: string) => (arn.includes('admin-') ? '/admin' : '/health');
    expect(await switchedTo((arn) => targetGroupXml(arn, 8080, '', pathOf(arn)))).toBe(GREEN);
  });

  it('a deleted target group that is still attached is ignored', async () => {
    const gone = xmlError('TargetGroupNotFound', 'One or more target groups not found');
    // Only one candidate target group remains, so it is chosen even though its port differs.
    const unlike = (arn: string) => targetGroupXml(arn, arn === BLUE ? 8080 : 8081);
    expect(await switchedTo((arn) => (arn.includes('admin-') ? gone : unlike(arn)))).toBe(GREEN);
  });

  it('the counterpart is unknown when two target groups of the other group are alike', async () => {
    const DescribeTargetGroups = answers.DescribeTargetGroups.map((_, at) =>
      targetGroupXml([...both(BLUE), ...both(GREEN)][at] ?? '', 8080),
    );
    answer({ ...answers, DescribeTargetGroups });
    expect(await read()).toMatchObject({
      ok: false,
      error: expect.stringMatching(/has 2 counterparts on the green side/),
    });
    expect(await perform({ kind: 'switch', side: 'green' })).toMatchObject({ outcome: 'failed' });
    expect(changes()).toEqual([]);
  });
});

describe('preview', () => {
  const act: GroupAction = { kind: 'preview', side: 'green' };
  const known = (weights: Readonly<Record<string, number>>) =>
    ({ arn: PREVIEW, priority: '1', header: 'shop', weights }) as const;

  it('adds a tagged rule for the verification header at the first free priority', async () => {
    answer({
      DescribeRules: rulesXml({}, { priority: '1', arn: RULE }, { priority: '3', arn: OTHER }),
    });
    expect(await perform(act)).toMatchObject({ outcome: 'done' });
    expect(inputsOf('CreateRule')).toMatchObject([
      {
        ListenerArn: LISTENER,
        Priority: '2',
        'Conditions.member.1.HttpHeaderConfig.HttpHeaderName': 'x-quorate-preview',
        'Conditions.member.1.HttpHeaderConfig.Values.member.1': 'shop',
        'Actions.member.1.ForwardConfig.TargetGroups.member.1.TargetGroupArn': GREEN,
        'Tags.member.1.Key': 'quorate:fleet',
        'Tags.member.1.Value': 'shop',
      },
    ]);
  });

  it.each([
    ['/', '/'],
    ['/actuator/health?full=1', '/actuator/health'],
    ['/.well-known/health', '/.well-known/health'],
  ])('limits the rule for %s to the path %s', async (path, pattern) => {
    await perform(act, { ...BLUE_GREEN_FLEET, application: { port: 8080, path } });
    expect(
      inputsOf('CreateRule').map((input) => input['Conditions.member.2.PathPatternConfig.Values.member.1']),
    ).toEqual([pattern]);
  });

  it.each(['/a/../health', '/my%20shop'])('creates no rule for %s, which it cannot limit', async (path) => {
    const { outcome } = await perform(act, { ...BLUE_GREEN_FLEET, application: { port: 8080, path } });
    expect([outcome, inputsOf('CreateRule')]).toEqual(['failed', []]);
  });

  it.each([
    ['looks for another place when a deploy tool took that one', 'PriorityInUse', 'deferred'],
    ['has failed when the load balancer may have no more rules', 'TooManyRules', 'failed'],
  ])('%s', async (_, code, outcome) => {
    answer({ CreateRule: xmlError(code, 'no') });
    expect(await perform(act)).toMatchObject({ outcome });
  });

  it('names at most five target groups, however many other rules are switched later', async () => {
    const six = (arn: string) => [0, 1, 2, 3, 4, 5].map((n) => `${arn}${n}`);
    const [users = '', ...others] = six(BLUE);
    const paths = others.map((arn, n) => {
      return { arn: `${RULE}${n}`, priority: `${n + 5}`, weights: { [arn]: 1 } };
    });
    answer({
      DescribeAutoScalingGroups: groupsXml(six(BLUE), six(GREEN)),
      DescribeTargetGroups: [...six(BLUE), ...six(GREEN)].map((arn) => targetGroupXml(arn, 8080 + Number(arn.at(-1)))),
      DescribeRules: rulesXml({ weights: { [users]: 1 } }, ...paths),
      DescribeTags: tagsXml(Object.fromEntries(paths.map(({ arn }) => [arn, 'shop']))),
    });
    expect(await perform(act)).toMatchObject({ outcome: 'done' });
    const [input = {}] = inputsOf('CreateRule');
    const named = Object.keys(input).filter((key) => key.endsWith('.TargetGroupArn'));
    expect(named).toHaveLength(5);
  });

  it('is idempotent', async () => {
    answer({ DescribeRules: rulesXml({}, known({ [GREEN]: 1 })) });
    expect(await perform(act)).toMatchObject({ outcome: 'done' });
    expect(changes()).toEqual([]);
  });

  it('replaces a rule that forwards to the other group', async () => {
    answer({ DescribeRules: rulesXml({}, known({ [BLUE]: 1 })) });
    expect(await perform(act)).toMatchObject({ outcome: 'done' });
    expect(inputsOf('DeleteRule')).toMatchObject([{ RuleArn: PREVIEW }]);
    expect(inputsOf('CreateRule')).toHaveLength(1);
  });

  it('does not let requests bypass authentication', async () => {
    answer({ DescribeRules: rulesXml({ actions: AUTHENTICATE }) });
    const performed = await perform(act);
    expect(performed.outcome).toBe('failed');
    expect(performed.detail).toMatch(/a verification rule would bypass that/);
    expect(changes()).toEqual([]);
  });

  it('needs a free priority ahead of the main rule', async () => {
    answer({ DescribeRules: rulesXml({ arn: OTHER }, { priority: '1', arn: RULE }) });
    const performed = await perform(act, BY_RULE);
    expect(performed.outcome).toBe('failed');
    expect(performed.detail).toMatch(/no priority is free before the rule/);
  });

  it('deletes its rule, however often it is ended', async () => {
    const end: GroupAction = { kind: 'endPreview', side: 'green' };
    answer({ DescribeRules: rulesXml({}, known({ [GREEN]: 1 })) });
    expect(await perform(end)).toMatchObject({ outcome: 'done' });
    expect(inputsOf('DeleteRule')).toMatchObject([{ RuleArn: PREVIEW }]);
    answer({ DeleteRule: xmlError('RuleNotFound', 'One or more rules not found') });
    expect(await perform(end)).toMatchObject({ outcome: 'done' });
    answer({ DescribeRules: rulesXml({}) });
    expect(await perform(end)).toMatchObject({ outcome: 'done' });
  });
});
