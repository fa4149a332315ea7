/** Changes one fact in the assessment of a timeline (timeline.ts), so that a test can show what that fact decides. */
import type { Assessment } from '../../../src/core/model/actions.ts';
import type { Diagnosis } from '../../../src/core/model/diagnosis.ts';
import { type State, withNode } from '../../../src/core/model/state.ts';
import type { Eviction } from '../../../src/core/model/stored/eviction.ts';
import type { MemberState } from '../../../src/core/model/stored/group.ts';
import type { HostOutage, HostRecord } from '../../../src/core/model/stored/host-record.ts';
import { addressOf, idOf, instance, inventoryOf, T0, withCopies } from './observations.ts';

export type Change = (situation: Assessment) => Assessment;

export const all =
  (...changes: readonly Change[]): Change =>
  (situation) =>
    changes.reduce((each, change) => change(each), situation);
export const state =
  (change: Partial<State>): Change =>
  (each) => ({ ...each, state: { ...each.state, ...change } });
export const memory =
  (n: number, change: Partial<MemberState>): Change =>
  (each) => ({ ...each, state: withNode(each.state, idOf(n), change) });
export const counted =
  (copies: number): Change =>
  (each) => ({ ...each, state: withCopies(each.state, copies) });
export const node =
  (n: number, change: Partial<Diagnosis>): Change =>
  (each) => ({
    ...each,
    nodes: each.nodes.map((one) => (one.instanceId === idOf(n) ? { ...one, ...change } : one)),
  });
export const core =
  (...ns: number[]): Change =>
  (each) => ({ ...each, cluster: { ...each.cluster, core: ns.map(idOf) } });
export const observed =
  (change: Partial<Assessment['observation']>): Change =>
  (each) => ({ ...each, observation: { ...each.observation, ...change } });
export const thirdInstance = (change: Parameters<typeof instance>[1]): Change =>
  observed({
    inventory: { ok: true, value: inventoryOf([instance(1), instance(2), instance(3, change)]) },
  });
export const host =
  (change: Partial<HostRecord>, outage: Partial<HostOutage> = {}): Change =>
  (each) =>
    state({
      asked: each.state.asked!.map((one) => ({
        ...one,
        ...change,
        outage: { ...one.outage!, ...outage },
      })),
    })(each);
export const evicting = (n: number, change: Partial<Eviction> = {}): Change =>
  state({
    evictions: [
      {
        fence: 1,
        instanceId: idOf(n),
        address: addressOf(n),
        condition: 'Stuck',
        failingSinceMs: T0,
        startedAtMs: T0,
        confirmedAtMs: T0,
        evictedAtMs: null,
        begunBy: 'tolerance',
        orderId: null,
        rungs: [],
        ...change,
      },
    ],
  });
