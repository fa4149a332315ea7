/**
 * Tests the controller's calls to session replication: starting a job, reading its report, and ending all jobs up to a
 * given job number.
 */
import { afterEach, describe, expect, it } from 'vitest';
import { createActuator } from '../../../src/aws/actions/actuator.ts';
import { createFailoverReader } from '../../../src/aws/actions/failover-reader.ts';
import type { GroupAction } from '../../../src/core/model/actions.ts';
import type { ReplicationReport } from '../../../src/core/model/observed/failover.ts';
import { readSessionsRequest } from '../../../src/sessions/replication/event.ts';
import { type LambdaEndpoint, lambdaEndpoint, refuse } from '../../support/aws/lambda-endpoint.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { SETTINGS } from '../../support/aws/wire-fleet.ts';
import { json, jsonError, type WireAnswer } from '../../support/aws/wire-server.ts';
import { BLUE_GREEN_FLEET, blueGreenAnswers } from '../../support/aws/wire-standby.ts';

const { clients, inputsOf, answer } = useWire(() => ({
  ...blueGreenAnswers(),
  GetItem: json({}),
  UpdateItem: json({}),
}));
const clock = { nowMs: () => 1, sleep: async () => {} };
const settings = { ...SETTINGS, courier: 'quorate-courier' };

let endpoint: LambdaEndpoint | null = null;
afterEach(async () => {
  await endpoint?.stop();
  endpoint = null;
});

const perform = async (action: GroupAction, given = settings) => {
  const known = clients();
  const once = { ...known.once, ...(endpoint === null ? {} : { lambda: endpoint.client }) };
  const parts = { fleet: BLUE_GREEN_FLEET, settings: given, clients: { ...known, once }, clock };
  return await createActuator(parts).perform(action, 'blue', AbortSignal.timeout(2_000));
};

describe('carry', () => {
  const OLD = { instanceId: 'i-1', address: '10.0.0.1' };
  const NEW = { instanceId: 'i-9', address: '10.0.0.9' };
  const action: GroupAction = {
    kind: 'carry',
    side: 'green',
    job: 7,
    from: [OLD],
    to: [NEW],
    undoes: 6,
  };

  it('starts replication with its source and target members', async () => {
    endpoint = await lambdaEndpoint(({ response }) => response.writeHead(202).end());
    expect(await perform(action)).toMatchObject({ kind: 'carry', outcome: 'done' });
    expect(endpoint.invocations).toMatchObject([
      {
        functionName: 'quorate-courier',
        request: {
          fleet: 'shop',
          job: 7,
          from: { side: 'blue', nodes: [OLD] },
          to: { side: 'green', nodes: [NEW] },
          undoes: 6,
        },
      },
    ]);
  });

  it.each([
    ['no courier is free', 429, 'TooManyRequestsException'],
    ['Lambda makes it ready after weeks without a call', 409, 'CodeArtifactUserPendingException'],
    ['its network interface is made again', 502, 'ResourceNotReadyException'],
    ['its network interface is not there yet', 502, 'ENINotReadyException'],
    ['its subnets have no free address', 502, 'SubnetIPAddressLimitReachedException'],
    ['the VPC has no room for its network interface', 502, 'ENILimitReachedException'],
    ['EC2 throttles Lambda', 502, 'EC2ThrottledException'],
  ])('is deferred when %s', async (_, status, code) => {
    endpoint = await lambdaEndpoint(({ response }) => refuse(response, status, code));
    expect(await perform(action)).toMatchObject({ outcome: 'deferred' });
  });

  it('fails when no replication function is deployed', async () => {
    expect(await perform(action, SETTINGS)).toMatchObject({ outcome: 'failed' });
  });
});

describe('session snapshots', () => {
  const MEMBER = { instanceId: 'i-9', address: '10.0.0.9' };

  it.each<[GroupAction, object]>([
    [
      { kind: 'keep', side: 'blue', nodes: [MEMBER] },
      { fleet: 'shop', keep: { side: 'blue', nodes: [MEMBER] } },
    ],
    [
      { kind: 'restore', side: 'green', job: 7, to: [MEMBER] },
      { fleet: 'shop', job: 7, restore: { side: 'green', nodes: [MEMBER] } },
    ],
  ])('invoke the replication function: %j', async (action, request) => {
    endpoint = await lambdaEndpoint(({ response }) => response.writeHead(202).end());
    expect(await perform(action)).toMatchObject({ kind: action.kind, outcome: 'done' });
    expect(endpoint.invocations).toEqual([expect.objectContaining({ functionName: 'quorate-courier', request })]);
    expect(readSessionsRequest(request)).toEqual({ ok: true, value: request });
  });

  it('are reported in their own row', async () => {
    const reader = createFailoverReader({ fleet: BLUE_GREEN_FLEET, settings, clients: clients(), clock });
    const word = { takenAtMs: 5, entries: 3, bytes: 900, tookMs: 40, error: null };
    answer({ GetItem: json({ Item: { word: { S: JSON.stringify(word) } } }) });
    expect(await reader?.vault(AbortSignal.timeout(2_000))).toEqual({ ok: true, value: word });
    expect(inputsOf('GetItem')).toMatchObject([{ Key: { pk: { S: 'courier#shop#vault' } } }]);
    answer({ GetItem: json({ Item: { word: { S: '{' } } }) });
    expect(await reader?.vault(AbortSignal.timeout(2_000))).toMatchObject({ ok: false });
  });
});

describe('endCarry', () => {
  const action: GroupAction = { kind: 'endCarry', side: 'green', job: 7 };

  it('writes to the replication item, and never reverts to an earlier job', async () => {
    expect(await perform(action)).toMatchObject({ outcome: 'done' });
    expect(inputsOf('UpdateItem')).toMatchObject([
      {
        TableName: 'quorate',
        Key: { pk: { S: 'courier#shop' } },
        ConditionExpression: 'attribute_not_exists(#endJob) OR #endJob < :job',
        UpdateExpression: 'SET #endJob = :job',
        ExpressionAttributeValues: { ':job': { N: '7' } },
      },
    ]);
  });

  it.each<[string, WireAnswer, string]>([
    ['said already', jsonError('ConditionalCheckFailedException', 'no'), 'done'],
    ['a throttled write', jsonError('ThrottlingException', 'slow down'), 'deferred'],
    ['a lost reply', 'loseReply', 'unknown'],
  ])('%s', async (_, reply, outcome) => {
    answer({ UpdateItem: reply });
    expect(await perform(action)).toMatchObject({ outcome });
  });
});

describe('the replication report', () => {
  const REPORT: ReplicationReport = {
    job: 7,
    beat: 12,
    phase: 'level',
    passes: 1,
    lagMs: 300,
    moved: 1_000,
    expired: 3,
    unreachable: 0,
    conflicts: 1,
    detail: 'keeps both sides level',
  };
  const read = async (sessions = BLUE_GREEN_FLEET.sessions) => {
    const fleet = { ...BLUE_GREEN_FLEET, sessions };
    const reader = createFailoverReader({ fleet, settings, clients: clients(), clock });
    return await reader?.courier(AbortSignal.timeout(10_000));
  };
  const itemWithReport = (text: string): WireAnswer => json({ Item: { word: { S: text } } });

  it('is read from the replication item', async () => {
    answer({ GetItem: itemWithReport(JSON.stringify(REPORT)) });
    expect(await read()).toEqual({ ok: true, value: REPORT });
    expect(inputsOf('GetItem')).toMatchObject([
      { TableName: 'quorate', Key: { pk: { S: 'courier#shop' } }, ConsistentRead: true },
    ]);
  });

  it.each<[string, WireAnswer]>([
    ['no item', json({})],
    ['an item without a word', json({ Item: { endJob: { N: '7' } } })],
  ])('is null with %s', async (_, reply) => {
    answer({ GetItem: reply });
    expect(await read()).toEqual({ ok: true, value: null });
  });

  it.each<[string, WireAnswer]>([
    ['half a word', itemWithReport('{"job":7')],
    ['another word', itemWithReport(JSON.stringify({ ...REPORT, phase: 'dancing' }))],
    ['a denied call', jsonError('AccessDeniedException', 'no')],
    ['a lost reply', 'loseReply'],
  ])('is unknown with %s', async (_, reply) => {
    answer({ GetItem: reply });
    expect(await read()).toMatchObject({ ok: false });
  });

  it('is not read when the fleet has no sessions to replicate', async () => {
    expect(await read(null)).toEqual({ ok: true, value: null });
    expect(inputsOf('GetItem')).toEqual([]);
  });
});
