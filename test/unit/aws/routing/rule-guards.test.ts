/** Checks that the verification rule admits only the probers, and that they receive its token. */
import { expect, it, vi } from 'vitest';
import { lambdaProber } from '../../../../src/aws/lambda/lambda-prober.ts';
import { enclosingBlock } from '../../../../src/aws/routing/prober-source.ts';
import { createRouter } from '../../../../src/aws/routing/router.ts';
import { withToken } from '../../../../src/aws/routing/with-token.ts';
import { judgeRequests } from '../../../../src/core/failover/balancer-check.ts';
import { REFUSED } from '../../../../src/prober/protocol.ts';
import { lambdaEndpoint } from '../../../support/aws/lambda-endpoint.ts';
import { useWire } from '../../../support/aws/use-wire.ts';
import { xmlError } from '../../../support/aws/wire-server.ts';
import { BLUE_GREEN_FLEET, blueGreenAnswers } from '../../../support/aws/wire-standby.ts';

const { clients, inputsOf, answer } = useWire(blueGreenAnswers);

it.each([
  [['10.77.1.0/24', '10.77.2.0/24'], '10.77.0.0/22'],
  [['10.0.0.0/20', '10.0.16.0/24'], '10.0.0.0/19'],
  [['10.0.0.0/24', '10.0.0.0/16'], '10.0.0.0/16'],
  [['172.31.16.0/20'], '172.31.16.0/20'],
  [['10.0.1.0/24', '100.64.0.0/24'], null],
])('encloses %j in %s', (blocks, expected) => {
  expect(enclosingBlock(blocks)).toBe(expected);
});

it('gives each rule a new token and only GET, also where the source is not known', async () => {
  const router = createRouter({ fleet: BLUE_GREEN_FLEET, clients: clients(), clock: { nowMs: () => 1 } });
  await router?.preview('green', AbortSignal.timeout(10_000));
  await router?.preview('green', AbortSignal.timeout(10_000));

  const key = 'Conditions.member.3.HttpHeaderConfig.Values.member.1';
  const guarded = {
    [key]: expect.stringMatching(/^[0-9a-f]{32}$/),
    'Conditions.member.4.HttpRequestMethodConfig.Values.member.1': 'GET',
  };
  const rules = inputsOf('CreateRule');
  expect(rules).toMatchObject([guarded, guarded]);
  expect(rules[0]?.[key]).not.toBe(rules[1]?.[key]);
  expect(JSON.stringify(rules)).not.toContain('source-ip');
});

it('sends no request while the token cannot be read', async () => {
  answer({ DescribeRules: xmlError('AccessDenied', 'no') });
  const prober = { name: 'a', look: vi.fn(), preview: vi.fn() };
  const observer = withToken(prober, { fleet: BLUE_GREEN_FLEET, clients: clients() });

  const request = { fleet: 'shop', balancerAddresses: [], deadlineMs: 1_000 };
  const preview = await observer.preview(request, AbortSignal.timeout(10_000));

  expect(preview).toMatchObject({ answer: 'silent' });
  expect(prober.preview).not.toHaveBeenCalled();
});

it.each([
  ['a prober that refuses', { failed: `${REFUSED}: preview.token is not regex` }, 'failed', REFUSED],
  ['a broken prober', 'garbage', 'failed', 'the prober failed'],
])('never takes the answer of %s for that of the new group', async (_, reply, result, words) => {
  const { client, invocations, stop } = await lambdaEndpoint(({ returns }) => returns(reply));
  const request = {
    fleet: 'shop',
    balancerAddresses: [],
    deadlineMs: 9_000,
    token: 'a'.repeat(32),
  };

  const preview = await lambdaProber('a', client).preview(request, AbortSignal.timeout(10_000));
  await stop();

  expect(invocations).toHaveLength(1);
  expect(preview.isProberFailure === true).toBe(result === 'failed');
  expect(judgeRequests({ side: 'blue', preview: 'green' }, [preview])).toEqual({
    result,
    reason: expect.stringContaining(words),
  });
});
