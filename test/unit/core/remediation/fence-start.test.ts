/** Which peers are asked to apply a new fence, in which SSM commands, and when an eviction is futile without one. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Eviction } from '../../../../src/core/model/stored/eviction.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { beginEviction } from '../../../../src/core/remediation/operations/eviction.ts';
import { commandBatchesOf } from '../../../../src/core/remediation/operations/fence.ts';
import { all, type Change, memory, node, observed, thirdInstance } from '../../../support/core/changes.ts';
import { addressOf, idOf, instance, inventoryOf, T0 } from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const HUNG = decide({ nodes: { 3: { 1: 'hung' } }, untilS: 12, policy: { fleetKillsMax: 0 } }).situation;

const lists = (n: number, ...ns: number[]): Change =>
  memory(n, { view: ns.map(addressOf), lastView: ns.map(addressOf) });
const bothList = (...ns: number[]): Change => all(lists(1, ...ns), lists(2, ...ns));
const instances = (...list: ReturnType<typeof instance>[]): Change =>
  observed({ inventory: { ok: true, value: inventoryOf(list) } });
const terminated = thirdInstance({ ec2State: 'terminated' });

/** Begins the eviction of member 3, whose host is unreachable, so that the fence starts at once. */
const begin = (change: Change, begunBy: Eviction['begunBy'] = 'tolerance') => {
  const tick = tickOf(withFacts(all(node(3, { hostSilent: true }), change)(HUNG)));
  return beginEviction(tick, tick.nodes[2]!, { begunBy, orderId: null });
};
const fencesOf = (change: Change) => {
  const { plan } = begin(change);
  return plan.kind === 'act' ? plan.acts.filter((act) => act.kind === 'fence') : [];
};

it.each<[string, string[], Change]>([
  ['the victim is an ordinary member', ['i-1'], all()],
  ['the peers also list a member outside the group', ['i-1'], bothList(1, 2, 3, 9)],
  ['the peers disagree on their master', [], lists(2, 2, 1, 3)],
  ['the host of the master cannot run commands', [], node(1, { hostSilent: true })],
  ['the instance of the master is not tagged', [], instances(instance(1, { tagged: false }), instance(2), instance(3))],
  ['the victim is terminated', ['i-1', 'i-2'], terminated],
  ['the victim is terminated, and a peer cannot run commands', ['i-1'], all(terminated, node(2, { hostSilent: true }))],
])('when %s, the fence is sent to %j', (_, hosts, change) => {
  expect(fencesOf(change).flatMap((act) => act.hosts)).toEqual(hosts);
});

it('a fence blocks the other addresses of the victim too', () => {
  expect(fencesOf(thirdInstance({ otherAddresses: ['10.0.1.3'] }))).toMatchObject([{ otherAddresses: ['10.0.1.3'] }]);
});

it.each<[number, string, boolean, number]>([
  [6, 'a master', true, 6],
  [6, 'a master', false, 1],
  [7, 'a master', true, 1],
  [6, 'an ordinary member', true, 2],
])('%i peers of %s, with all SSM agents online: %s, get %i commands', (length, victim, areAgentsOnline, count) => {
  const asked = { wanted: 'fence', status: 'asked', askedAtMs: T0, commandId: null, detail: '' } as const;
  const hosts = Array.from({ length }, (_, n) => ({ ...asked, instanceId: idOf(n + 2) }));
  const fence = {
    fence: 1,
    instanceId: 'i-1',
    address: addressOf(1),
    isMaster: victim === 'a master',
    untilMs: T0,
    hosts,
  };
  expect(commandBatchesOf(fence, areAgentsOnline)).toHaveLength(count);
});

describe('the eviction of a terminated master that a member outside the group would go on following', () => {
  const unfenceable = all(terminated, bothList(3, 1, 2, 9));
  const reused = instances(
    instance(1),
    instance(2),
    instance(3, { ec2State: 'terminated' }),
    instance(4, { address: addressOf(3) }),
  );

  it.each<[string, boolean, Change]>([
    ['nothing else differs', false, all()],
    ['its instance still runs', true, thirdInstance({})],
    ['its address belongs to another instance by now', true, reused],
    ['it is not the master', true, bothList(1, 2, 3, 9)],
    ['the member outside the group has left', true, bothList(3, 1, 2)],
  ])('begins when %s: %s', (_, isBegun, change) => {
    expect(begin(all(unfenceable, change)).state.evictions).toHaveLength(isBegun ? 1 : 0);
  });

  it('begins when an operator commands it', () => {
    expect(begin(unfenceable, 'order').state.evictions).toHaveLength(1);
  });
});
