/**
 * Members whose responses cannot be read. Hazelcast's REST API is off by default, and the member then closes the
 * connection.
 */
import { describe, expect, it } from 'vitest';
import { migrateRecordedState } from '../../../src/controller/migrate.ts';
import type { Instance } from '../../../src/core/model/observed/inventory.ts';
import type { Probe } from '../../../src/core/model/observed/probes.ts';
import { INITIAL_STATE, type State } from '../../../src/core/model/state.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { evaluateHealth } from '../../../src/prober/evaluate/health.ts';
import type { ProbeResponses, View } from '../../../src/prober/evaluate/responses.ts';
import * as w from '../../support/core/observations.ts';

const { T0 } = w;
const FAILOVER_POLICY: Policy = { ...w.POLICY, failover: 'act' };
const OK = { answer: 'ok', value: null, tookMs: 2 } as const;
const REFUSED = w.killed;
/** The responses that probers report when the member's port is unreachable but its application responds. */
const shut = (responses: ProbeResponses, application: ProbeResponses['application'] = OK): ProbeResponses => ({
  ...responses,
  application,
  shut: { port: 5701, by: 'application' },
});
const HTTP_503 = { answer: 'wrong', cause: 'status', detail: 'HTTP 503', tookMs: 2 } as const;

/**
 * The responses of a member whose REST API is off: its port closes every connection, but its application serves users.
 */
const restOff = (application: ProbeResponses['application'] = OK): ProbeResponses => ({ ...w.zombie, application });

const unlisted = (cause: 'closed' | 'garbage' | 'tooLarge'): ProbeResponses => {
  const view: Probe<View> = { answer: 'wrong', cause, detail: '', tookMs: 2 };
  return { ...w.works(1, 2, 3), view };
};

/** Three new instances that replace the old ones. By default the load balancer reports one of them as unhealthy. */
const deployed = (responses: ProbeResponses, unhealthy = [4]): w.Scene => ({
  sights: { 4: responses, 5: responses, 6: responses },
  instances: [4, 5, 6].map((n) =>
    w.instance(n, { launchedAtMs: T0, target: unhealthy.includes(n) ? 'unhealthy' : 'healthy' }),
  ),
});

const playOn = (scene: w.Scene, untilS: number, state: State = w.quorate(), policy = FAILOVER_POLICY) =>
  w.play([{ fromMs: T0 + 1_000, scene }], T0 + untilS * 1_000, { policy, state });

const actionsIn = (steps: ReturnType<typeof w.play>) =>
  steps.filter(({ plan }) => plan.kind === 'act').map(({ plan }) => w.actionKindsOf(plan));

/** This duration exceeds the startup grace period, two fault tolerances and the time to confirm a loss of quorum. */
const LONG_S = 400;

describe('after a rolling deploy to members that cannot be read', () => {
  it.each([
    ['REST is off', restOff(), /is HEALTH_CHECK on\?.*rest-api\.enabled/],
    ['lists are refused', unlisted('closed'), /is CLUSTER_READ on\?/],
    ['lists hold host names', unlisted('garbage'), /list of members cannot be read/],
    ['lists are too long', unlisted('tooLarge'), /list of members cannot be read/],
  ])('no action is taken, and the remedy is reported: %s', (_name, responses, remedy) => {
    const steps = playOn(deployed(responses), LONG_S);
    expect(actionsIn(steps)).toEqual([]);
    const last = steps.at(-1)!;
    expect(last.cluster.condition).toBe('Unknown');
    expect(last.nodes.map(({ condition }) => condition)).toEqual(['Unknown', 'Unknown', 'Unknown']);
    for (const { because } of last.nodes) expect(because).toMatch(remedy);
  });

  it('no member is blamed when the application fails on all of them, because a database may be down', () => {
    const steps = playOn(deployed(restOff(HTTP_503)), LONG_S);
    expect(actionsIn(steps)).toEqual([]);
    expect(steps.at(-1)?.cluster.condition).toBe('Unknown');
  });

  it.each([
    ['refuses us', shut(REFUSED)],
    ['is filtered', shut(w.vanished)],
    ['is filtered, and a database is down', shut(w.vanished, HTTP_503)],
  ])('no action is taken when the port of all members %s', (_name, responses) => {
    for (const state of [w.quorate(), INITIAL_STATE]) {
      const steps = playOn(deployed(responses, [4, 5, 6]), LONG_S, state);
      expect(actionsIn(steps)).toEqual([]);
      for (const { condition, because } of steps.at(-1)!.nodes) {
        expect(condition).toBe('Unknown');
        expect(because).toContain('let the probers in on port 5701');
      }
    }
  });

  it('members whose applications do not respond either are still treated as lost', () => {
    const { sights, instances = [] } = deployed(w.zombie);
    const unhealthyInstances = instances.map((each): Instance => ({ ...each, target: 'unhealthy' }));
    const steps = playOn({ sights, instances: unhealthyInstances }, LONG_S);
    expect(steps.some(({ cluster }) => cluster.condition === 'Down')).toBe(true);
    expect(actionsIn(steps).flat()).toContain('replace');
  });
});

describe('a new instance that has never responded', () => {
  const withPeers = (third: ProbeResponses, target: Instance['target'] = 'unhealthy'): w.Scene => ({
    sights: { 1: w.works(1, 2), 2: w.works(1, 2), 4: third },
    instances: [w.instance(1), w.instance(2), w.instance(4, { launchedAtMs: T0, target })],
  });
  const conditionOf = (scene: w.Scene, untilS: number) =>
    playOn(scene, untilS)
      .at(-1)
      ?.nodes.find(({ instanceId }) => instanceId === 'i-4')?.condition;

  it('is dead after its startup grace when its application fails, too', () => {
    const scene = withPeers(w.zombie);
    expect(conditionOf(scene, 290)).toBe('Starting');
    const first = playOn(scene, LONG_S).find(({ plan }) => plan.kind === 'act');
    expect(first?.nowMs).toBe(T0 + 300_000);
    expect(first?.nodes.find(({ instanceId }) => instanceId === 'i-4')?.condition).toBe('Dead');
  });

  it('is unknown as long as its application serves users', () => {
    const scene = withPeers(restOff());
    expect(conditionOf(scene, LONG_S)).toBe('Unknown');
    expect(actionsIn(playOn(scene, LONG_S))).toEqual([]);
  });

  it('is unknown if the load balancer reports it healthy, because the probed path may be wrong', () => {
    const scene = withPeers(restOff({ ...HTTP_503, detail: 'HTTP 404' }), 'healthy');
    expect(conditionOf(scene, LONG_S)).toBe('Unknown');
    expect(actionsIn(playOn(scene, LONG_S))).toEqual([]);
  });

  it('that refuses connections is dead, unless its application responds', () => {
    expect(conditionOf(withPeers(REFUSED), 301)).toBe('Dead');
    expect(conditionOf(withPeers(shut(REFUSED)), 301)).toBe('Unknown');
  });
});

describe('a member that has been healthy', () => {
  it('is dead when its port refuses connections, whatever an application in a separate process reports', () => {
    const steps = playOn({ sights: { ...w.HEALTHY_THREE.sights, 3: shut(REFUSED) } }, 30);
    expect(steps.find(({ plan }) => plan.kind === 'act')?.nowMs).toBe(T0 + 6_000);
  });
});

describe('a member that restarts in place with REST off', () => {
  const withPeers = (third: ProbeResponses, uuid: string): w.Scene => {
    const members = [1, 2, 3].map((n) => ({
      address: w.addressOf(n),
      uuid: n === 3 ? uuid : `uuid-${n}`,
    }));
    const other: ProbeResponses = { ...w.works(), view: { answer: 'ok', value: { members }, tookMs: 3 } };
    return { sights: { 1: other, 2: other, 3: third } };
  };

  it('counts as a new process after a refused connection', () => {
    const steps = w.play(
      [
        { fromMs: T0 + 1_000, scene: withPeers(REFUSED, 'uuid-3') },
        { fromMs: T0 + 3_000, scene: withPeers(restOff(), 'uuid-3') },
      ],
      T0 + LONG_S * 1_000,
      { policy: FAILOVER_POLICY, state: w.quorate() },
    );
    expect(actionsIn(steps)).toEqual([]);
    expect(steps.at(-1)?.nodes[2]).toMatchObject({ condition: 'Unknown', suspicion: null });
  });

  it('counts as a new process when its peers list it with a new UUID', () => {
    const steps = playOn(withPeers(restOff(), 'uuid-33'), LONG_S);
    expect(actionsIn(steps)).toEqual([]);
  });

  it('counts as the same process with the same UUID: it ran out of memory, and is evicted within its tolerance', () => {
    const steps = playOn(withPeers(restOff(), 'uuid-3'), 30);
    expect(steps.find(({ plan }) => plan.kind === 'act')?.nowMs).toBe(T0 + 6_000);
  });

  it('also counts as the same process in state written by an older version', () => {
    const text = JSON.stringify(w.quorate(), (key, value: unknown) => (key === 'answered' ? undefined : value));
    const steps = playOn(withPeers(restOff(), 'uuid-3'), 30, migrateRecordedState(JSON.parse(text)) as State);
    expect(steps.find(({ plan }) => plan.kind === 'act')?.nowMs).toBe(T0 + 6_000);
  });
});

describe('a member of Hazelcast 2.x, whose member lists have no UUIDs, that restarts in place with REST off', () => {
  const listing = (...listed: readonly number[]): ProbeResponses => {
    const members = listed.map((n) => ({ address: w.addressOf(n), uuid: '' }));
    return { ...w.works(), view: { answer: 'ok', value: { members }, tookMs: 3 } };
  };
  const withPeers = (third: ProbeResponses, ...listed: readonly number[]): w.Scene => ({
    sights: { 1: listing(...listed), 2: listing(...listed), 3: third },
  });
  const healthy = withPeers(listing(1, 2, 3), 1, 2, 3);
  const state = w.play([{ fromMs: T0 - 20_000, scene: healthy }], T0).at(-1)!.state;

  it('counts as a new process when its peers dropped it, although no probe found its port closed', () => {
    const steps = w.play(
      [
        { fromMs: T0 + 1_000, scene: withPeers(restOff(), 1, 2) },
        { fromMs: T0 + 9_000, scene: withPeers(restOff(), 1, 2, 3) },
      ],
      T0 + LONG_S * 1_000,
      { policy: FAILOVER_POLICY, state },
    );
    expect(actionsIn(steps)).toEqual([]);
    expect(steps.at(-1)?.nodes[2]).toMatchObject({ condition: 'Unknown', suspicion: null });
  });

  it('counts as the same process while its peers list it: it ran out of memory, and is evicted within its tolerance', () => {
    const steps = playOn(withPeers(restOff(), 1, 2, 3), 30, state);
    expect(steps.find(({ plan }) => plan.kind === 'act')?.nowMs).toBe(T0 + 6_000);
  });

  it('may be a new process after half a minute without a probe, as long as it serves requests', () => {
    const fromMs = T0 + 30_000;
    const steps = w.play([{ fromMs, scene: withPeers(restOff(), 1, 2, 3) }], T0 + LONG_S * 1_000, {
      policy: FAILOVER_POLICY,
      state,
    });
    expect(actionsIn(steps)).toEqual([]);
  });
});

describe('a fleet that is probed once a minute, whose members all close their connections from one round to the next', () => {
  const MINUTE_MS = 60_000;
  const policy: Policy = {
    ...FAILOVER_POLICY,
    tickEveryMs: MINUTE_MS,
    suspectTickEveryMs: MINUTE_MS,
    blindGapMs: 3 * MINUTE_MS,
    silenceToleranceMs: 3 * MINUTE_MS,
    faultToleranceMs: 2 * MINUTE_MS,
  };
  const playAll = (responses: ProbeResponses) => {
    // A load balancer takes a few minutes to report restarted members as healthy again.
    const instances = [1, 2, 3].map((n) => w.instance(n, { target: 'unhealthy' }));
    const scene = { sights: { 1: responses, 2: responses, 3: responses }, instances };
    const options = { policy, state: w.quorate(), everyMs: MINUTE_MS };
    return w.play([{ fromMs: T0 + MINUTE_MS, scene }], T0 + 20 * MINUTE_MS, options);
  };

  it('is left alone while the members serve requests, because they restarted with REST off', () => {
    const steps = playAll(restOff());
    expect(actionsIn(steps)).toEqual([]);
    expect(steps.at(-1)?.cluster.condition).toBe('Unknown');
  });

  it('is down when the members serve no requests', () => {
    const steps = playAll(w.zombie);
    expect(steps.at(-1)?.cluster.condition).toBe('Down');
    expect(actionsIn(steps)).not.toEqual([]);
  });
});

it.each([
  ['3.x', 'set -Dhazelcast.http.healthcheck.enabled=true'],
  ['5.x', 'set hazelcast.network.rest-api.enabled to true'],
] as const)('gives advice that fits %s', (version, advice) => {
  const evaluation = evaluateHealth(restOff(), { health: false, view: false }, false, version);
  expect(JSON.stringify(evaluation)).toContain(advice);
});
