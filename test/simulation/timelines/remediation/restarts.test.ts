/** Failed members that no peer lists: their process is restarting, or has failed permanently. */
import { describe, expect, it } from 'vitest';
import { blocksOf } from '../../../../src/core/model/actions.ts';
import { DEREGISTER_AFTER_MS } from '../../../../src/core/policy.ts';
import * as w from '../../../support/core/observations.ts';
import { event, FAULTS, failingAction, paused, processFault, serviceFault } from '../../stories/faults.ts';
import { actionsOf, play, secondOf } from '../../stories/play.ts';
import { hostsSay, reporting } from '../../stories/reporting.ts';
import type { Played, Script } from '../../world/drive.ts';
import { at, type Trouble } from '../../world/faults.ts';

const { T0 } = w;
const { crash, hang } = FAULTS;

/** The member's next process starts at and joins after `bootS`. */
const restart = (member: number, bootS = 30): Trouble => serviceFault('restart', 0, bootS * 1_000)(member);
/** An operator stops the service, and starts it after `forS`. It then never joins. */
const stop = (member: number, forS = Infinity): Trouble => serviceFault('stop', forS * 1_000, Infinity)(member);
const noAgents: Trouble = { at: at(-1), what: 'agentDown', nodes: [0, 1, 2], lastsMs: Infinity };

const GRACE_S = 30;
const SHORT_GRACE = { failover: 'tell', policy: { startupGraceMs: GRACE_S * 1_000 } } as const;
const OUT_AND_BACK = ['deregister i-3', 'register i-3'];

const lastReasonsOf = ({ reports }: Played): string =>
  blocksOf(reports.at(-1)!.plan)
    .map(({ reason }) => reason)
    .join('; ');
const conditionOf = ({ reports }: Played) => reports.at(-1)?.cluster.condition;

describe('a member whose process restarts', () => {
  it.each<[string, Partial<Script>, readonly Trouble[]]>([
    ['reports that it runs', {}, []],
    ['reports that it is starting', reporting(hostsSay(() => 'starting')), []],
    ['reports an unknown state', reporting(hostsSay(() => 'unknown')), []],
    ['does not answer', {}, [noAgents]],
    ['cannot be asked', {}, [failingAction('ask')]],
  ])('is deregistered, and registered again when it works, while its host %s', async (_, fleet, faults) => {
    const played = await play(0.8, fleet, [restart(3), ...faults]);
    expect(actionsOf(played)).toEqual(OUT_AND_BACK);
    expect([conditionOf(played), played.state?.aside]).toEqual(['Quorate', []]);
  });

  it.each([
    ['is silent', hang],
    ['closes connections', processFault({ kind: 'zombie', goodIn10: 0 })],
  ])('may have joined while it still %s', async (_, fault) => {
    const played = await play(0.8, {}, [restart(3, 30), fault(3, 30), event(33, ({ truth }) => truth.heal())]);
    expect(actionsOf(played)).toEqual(OUT_AND_BACK);
    expect(secondOf(played, 'register')).toBeGreaterThan(33);
  });

  it('is not killed when it was never observed before', () => {
    const scene = w.withVictim(w.killed, [1, 2]);
    const steps = w.play([{ fromMs: T0, scene }], T0 + 60_000);
    expect(steps.flatMap(({ plan }) => w.actionKindsOf(plan))).not.toContain('kill');
  });

  it('is registered again in a fleet of two', async () => {
    const played = await play(0.6, { nodes: 2 }, [restart(2, 10)]);
    expect([actionsOf(played), conditionOf(played)]).toEqual([['deregister i-2', 'register i-2'], 'Quorate']);
  });

  it('is not killed when the inventory was unreadable meanwhile', async () => {
    const played = await play(0.5, {}, [restart(3, 20), { at: at(), what: 'inventoryError', lastsMs: 7_000 }]);
    expect(actionsOf(played, 'kill')).toEqual([]);
  });

  it('stays in the load balancer when the only other one was taken out of the group', async () => {
    const detached = [
      { at: at(-5), what: 'noCapacity', lastsMs: Infinity },
      { at: at(-5), what: 'detach', node: 0 },
    ] as const;
    expect(actionsOf(await play(0.3, { nodes: 2 }, [...detached, restart(2, 10)]))).toEqual([]);
  });

  it('is registered again when the inventory has omitted it meanwhile', async () => {
    const played = await play(1.4, { nodes: 2 }, [
      restart(2, 40),
      { at: at(15), what: 'leftOut', node: 1, lastsMs: 45_000 },
    ]);
    expect(actionsOf(played).at(-1)).toBe('register i-2');
  });

  it('does not delay the eviction of a member that affects the others', async () => {
    const played = await play(0.7, { nodes: 5 }, [restart(3, 90), hang(4, 20)]);
    expect(secondOf(played, 'quarantine i-4')).toBeLessThan(35);
    expect(actionsOf(played).filter((each) => each.endsWith('i-3'))).toEqual(['deregister i-3']);
  });
});

describe('a member that does not come back', () => {
  it("is replaced when this fleet's startup grace has ended", async () => {
    const played = await play(0.8, SHORT_GRACE, [restart(3, Infinity)]);
    expect(actionsOf(played, 'kill', 'replace')).toEqual(['kill i-3', 'replace i-3']);
    expect(secondOf(played, 'kill')).toBeGreaterThan(GRACE_S);
  });

  it('is left alone and reported when an operator has stopped its service', async () => {
    const played = await play(0.8, SHORT_GRACE, [stop(3)]);
    expect(actionsOf(played)).toEqual(['deregister i-3']);
    expect(lastReasonsOf(played)).toContain('its service was stopped on its host');
  });

  it('is left alone while the group is changed from outside', async () => {
    const deploying = reporting({ group: () => ({ otherActors: [{ kind: 'deployment', detail: 'a tag' }] }) });
    const played = await play(0.8, { ...SHORT_GRACE, ...deploying }, [restart(3, Infinity)]);
    expect(actionsOf(played)).toEqual(['deregister i-3']);
  });
});

describe('a member that an operator has stopped', () => {
  it.each([GRACE_S - 10, GRACE_S + 20])('has the whole grace from its start at %i s', async (startS) => {
    const killedS = secondOf(await play(1.6, SHORT_GRACE, [stop(3, startS)]), 'kill');
    expect(killedS).toBeGreaterThan(startS + GRACE_S);
    expect(killedS).toBeLessThan(startS + GRACE_S + 15);
  });

  it('stays when its host no longer reports its state', async () => {
    const played = await play(1.2, { ...SHORT_GRACE, ...reporting(hostsSay((s) => s > GRACE_S && 'unknown')) }, [
      stop(3),
    ]);
    expect(actionsOf(played, 'kill')).toEqual([]);
  });

  it.each([
    ['is still stopped', [stop(3)], []],
    ['is starting', [stop(3, 40)], []],
    ['has failed', [crash(3)], ['kill i-3']],
    ['cannot be asked', [stop(3), failingAction('ask')], []],
  ])('is judged by its host after a pause that outlasts its grace: it %s', async (_, faults, kills) => {
    expect(actionsOf(await play(1, SHORT_GRACE, [paused(-5, 50), ...faults]), 'kill')).toEqual(kills);
  });

  it.each([
    ['is not registered again when the operator has deregistered it', [], []],
    [
      "is registered again when Quorate's own call may have deregistered it",
      [failingAction('deregister', 'lost', 1)],
      ['register i-3'],
    ],
  ])('%s', async (_, faults, registrations) => {
    const unregistered = reporting({
      call: ({ kind }, { outcome }) => kind === 'deregister' && outcome === 'done' && { wasUnregistered: true },
    });
    const played = await play(0.7, unregistered, [...faults, restart(3)]);
    expect([actionsOf(played, 'register'), played.state?.aside]).toEqual([registrations, []]);
  });

  it.each([
    ['early', DEREGISTER_AFTER_MS],
    ['at its tolerance', 600_000],
  ])(
    'is kept from health checks of type ELB beyond its grace, when it is deregistered %s',
    async (_, deregisterAfterMs) => {
      const policy = { ...SHORT_GRACE.policy, deregisterAfterMs };
      const played = await play(1.5, { hasElbChecks: true, policy }, [serviceFault('stop', 50_000)(3)]);
      expect(actionsOf(played)).toEqual(['suspend blue', ...OUT_AND_BACK, 'unsuspend blue']);
    },
  );
});

describe('two of three members that are down at once', () => {
  it('are waited for while the third one serves and their hosts report that they are starting', async () => {
    const played = await play(0.9, {}, [restart(2), restart(3)]);
    expect(actionsOf(played).filter((each) => !each.includes('register'))).toEqual([]);
    expect(conditionOf(played)).toBe('Quorate');
  });

  it('get their startup grace when their hosts do not answer', async () => {
    const played = await play(0.7, SHORT_GRACE, [noAgents, crash(2), crash(3)]);
    expect(secondOf(played, 'kill')).toBeGreaterThan(GRACE_S);
  });
});

describe('a cluster that is down entirely', () => {
  const REBUILD = { ...SHORT_GRACE, failover: 'rebuild' } as const;
  const all = (fault: (member: number) => Trouble) => [1, 2, 3].map((member) => fault(member));
  const isRebuilt = ({ reports }: Played): boolean => reports.some(({ failover }) => failover !== null);

  it.each([
    ['operators have stopped it', all(stop), {}, 'the services of 3 members were stopped on their hosts'],
    ['its processes are new', all((n) => restart(n, 99)), {}, '3 members may be restarting'],
    [
      'its services are starting',
      all((n) => restart(n, 99)),
      reporting(hostsSay(() => 'starting')),
      '3 members may be restarting',
    ],
  ])('is not rebuilt when %s, and that is reported', async (_, faults, hosts, reason) => {
    const played = await play(0.7, { failover: 'rebuild', ...hosts }, faults);
    expect([actionsOf(played), isRebuilt(played)]).toEqual([[], false]);
    expect(lastReasonsOf(played)).toContain(reason);
  });

  it.each([
    ['are still stopped', all(stop), false],
    ['are starting', all((n) => stop(n, 40)), false],
    ['are stopped, starting and failed', [stop(1), stop(2, 40), crash(3)], false],
    ['have failed', all(crash), true],
  ])('is judged by its hosts after a pause that outlasts the grace: its members %s', async (_, faults, expected) => {
    expect(isRebuilt(await play(1.1, REBUILD, [paused(-5, 50), ...faults]))).toBe(expected);
  });

  it.each(['running classes=900 heap=100 collections=1 age=90000', 'running'])(
    'is rebuilt when hosts report %s',
    async (words) => {
      expect(isRebuilt(await play(0.5, { failover: 'rebuild', ...reporting(hostsSay(() => words)) }, all(crash)))).toBe(
        true,
      );
    },
  );
});
