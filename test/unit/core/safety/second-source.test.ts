/** Each clause of `isIndependentlyConfirmed`: whether a source other than the probers reports a member as unhealthy. */
import { expect, it } from 'vitest';
import type { Instance } from '../../../../src/core/model/observed/inventory.ts';
import type { State } from '../../../../src/core/model/state.ts';
import { decide, STALLED, type Timeline } from '../../../support/core/timeline.ts';

const on = (ns: readonly number[], change: Partial<Instance>) => (s: number, n: number) =>
  s >= 1 && ns.includes(n) ? change : {};
const UNHEALTHY = { target: 'unhealthy' } as const;
const exhausted = (): State => {
  const { state } = decide({ nodes: { 3: { 1: STALLED } }, untilS: 3 }).last;
  return { ...state, asked: state.asked!.map((host) => ({ ...host, isExhausted: true })) };
};

it.each<[string, boolean, Partial<Timeline>]>([
  ['only the probers do', false, {}],
  ['the load balancer finds it alone unhealthy', true, { instance: on([3], UNHEALTHY) }],
  ['the load balancer also fails one healthy member', false, { instance: on([1, 3], UNHEALTHY) }],
  ['the load balancer fails all members', false, { instance: on([1, 2, 3], UNHEALTHY) }],
  ['its target only drains', false, { instance: on([3], { target: 'draining' }) }],
  ['EC2 has stopped its instance', true, { instance: on([3], { ec2State: 'stopped' }) }],
  ['its peers get no answer from it', true, { nodes: { 3: { 1: 'hung' } } }],
  ['no member lists it', true, { nodes: { 3: { 1: 'down' } } }],
  ['its host reports that it is out of memory', true, { from: { s: 4, state: exhausted() }, untilS: 4 }],
])('when %s: %s', (_, isConfirmed, more) => {
  const { situation } = decide({
    nodes: { 3: { 1: STALLED } },
    policy: { fleetKillsMax: 0 },
    untilS: 12,
    ...more,
  });
  expect(situation.nodes[2]!.facts.isConfirmed).toBe(isConfirmed);
});
