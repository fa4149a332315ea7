import { describe, expect, it, vi } from 'vitest';
import { createActuator } from '../../../src/aws/actions/actuator.ts';
import { createClients } from '../../../src/aws/sdk/clients.ts';
import type { Action } from '../../../src/core/model/actions.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { FLEET, KILL, SETTINGS, willingAnswers } from '../../support/aws/wire-fleet.ts';
import { ec2Error, htmlError, jsonError, type WireAnswer, xmlError } from '../../support/aws/wire-server.ts';

const { clients, inputsOf, answer, wire } = useWire(willingAnswers);

let ticks = 0;
const clock = { nowMs: () => ++ticks, sleep: async () => {} };
const actuator = () => createActuator({ fleet: FLEET, settings: SETTINGS, clients: clients(), clock });
const { target } = KILL;
const perform = async (planned: Action) => await actuator().perform(planned, 'blue', AbortSignal.timeout(10_000));

describe('every mutating call', () => {
  const ACTIONS_BY_CALL: Readonly<Record<string, Action>> = {
    SendCommand: KILL,
    TerminateInstanceInAutoScalingGroup: { kind: 'replace', shrink: false, target },
    EnterStandby: { kind: 'enterStandby', target },
    ExitStandby: { kind: 'exitStandby', target },
    SetDesiredCapacity: { kind: 'resize', target, desired: 3 },
    TerminateInstances: { kind: 'terminate', target },
    DeregisterTargets: { kind: 'deregister', target },
    RegisterTargets: { kind: 'register', target },
  };
  const errorOf = (action: string) => {
    if (action === 'SendCommand') return jsonError;
    return action === 'TerminateInstances' ? ec2Error : xmlError;
  };

  describe.each(Object.entries(ACTIONS_BY_CALL))('%s', (action, planned) => {
    it.each<[string, WireAnswer, string]>([
      ['throttled', errorOf(action)('ThrottlingException', 'Rate exceeded'), 'deferred'],
      ['throttled with status 503', errorOf(action)('RequestLimitExceeded', 'slow down', 503), 'deferred'],
      ['denied', errorOf(action)('AccessDeniedException', 'not authorized', 403), 'failed'],
      ['a server error', errorOf(action)('InternalFailure', 'oops', 500), 'unknown'],
      ['an HTML page', htmlError, 'unknown'],
      ['a lost reply', 'loseReply', 'unknown'],
    ])('%s', async (_, reply, outcome) => {
      answer({ [action]: reply });
      const result = await perform(planned);
      expect(result).toMatchObject({ kind: planned.kind, outcome, commandId: null });
      expect(result.detail).not.toBe('');
      expect(result.finishedAtMs).toBeGreaterThan(result.startedAtMs);
      expect(inputsOf(action)).toHaveLength(1);
    });

    it('is unknown when no response arrives before the lease is about to end', async () => {
      answer({ [action]: 'silent' });
      expect(await actuator().perform(planned, 'blue', AbortSignal.timeout(1_000))).toMatchObject({
        outcome: 'unknown',
      });
      expect(inputsOf(action)).toHaveLength(1);
    });

    it('is not sent when the lease is about to end', async () => {
      const result = await actuator().perform(planned, 'blue', AbortSignal.abort());
      expect(result).toMatchObject({ outcome: 'deferred' });
      expect(inputsOf(action)).toEqual([]);
    });
  });

  it('is deferred when the connection is refused', async () => {
    vi.stubEnv('AWS_ENDPOINT_URL', 'http://127.0.0.1:9');
    const unplugged = createClients();
    const other = createActuator({ fleet: FLEET, settings: SETTINGS, clients: unplugged, clock });
    const result = await other.perform(KILL, 'blue', AbortSignal.timeout(5_000));
    vi.stubEnv('AWS_ENDPOINT_URL', wire().endpoint);
    unplugged.destroy();
    expect(result).toMatchObject({
      outcome: 'deferred',
      detail: expect.stringContaining('ECONNREFUSED'),
    });
  });
});
