/**
 * Failovers with a second fault and a crashing controller: one cluster serves in the end, and no temporary change
 * remains.
 */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { BLUE_KEPT } from '../failover/common.ts';
import { crashAt } from '../stories/crashes.ts';
import { command, event, FAULTS, failingAction } from '../stories/faults.ts';
import { endingOf } from '../stories/play.ts';
import { story } from '../stories/story.ts';
import { drive, type Played } from '../world/drive.ts';
import { at, type Fault, type Trouble } from '../world/faults.ts';

/** The cause of the failover: a switchover, or the loss of all members except `spared`. */
const cause = fc.oneof(
  fc.record({ fault: fc.constantFrom('hang', 'crash'), spared: fc.constantFrom(0, 1) }),
  fc.constant('switchover' as const),
);

const newcomerFault = (fault: Fault) => (atS: number) =>
  event(atS, ({ truth: { groups, nowMs } }) => {
    for (const node of groups.green.staying(nowMs).slice(0, 1)) groups.green.harm(node, fault, nowMs);
  });

const SECOND_FAULTS = {
  'the replication worker dies': (atS) =>
    event(atS, ({ truth }) => Object.assign(truth.sessions.worker ?? {}, { diedAtMs: truth.nowMs })),
  'a newcomer crashes': newcomerFault({ kind: 'kill' }),
  'a newcomer hangs': newcomerFault({ kind: 'hang' }),
  'the routing cannot be read': (atS) => ({ at: at(atS), what: 'routingError', lastsMs: 20_000 }),
  'an abort': command('abort'),
} satisfies Record<string, (atS: number) => Trouble>;

const given = fc.record({
  cause,
  later: fc.array(
    fc.record({
      name: fc.constantFrom(...(Object.keys(SECOND_FAULTS) as (keyof typeof SECOND_FAULTS)[])),
      atS: fc.integer({ min: 10, max: 90 }),
    }),
    { maxLength: 3 },
  ),
  crash: fc.record({ call: fc.integer({ min: 1, max: 40 }), when: fc.constantFrom('before', 'after') }),
  nodes: fc.constantFrom(3, 3, 5),
  refusals: fc.nat(2),
  coldStartMs: fc.constantFrom(0, 3_000),
  vault: fc.constantFrom(null, { everyMs: 60_000, maxAgeMs: 600_000 }),
});

/** The groups that were scaled to 0 while the last switch had given them the traffic. */
const abandonedIn = ({ acts }: Played): readonly string[] =>
  acts.flatMap(({ act }, index) => {
    const switches = acts.slice(0, index).flatMap((each) => (each.act.kind === 'switch' ? [each.act.side] : []));
    return act.kind === 'scale' && act.desired === 0 && act.side === (switches.at(-1) ?? 'blue') ? [act.side] : [];
  });

it('one cluster has all traffic in the end, and no group was removed while it had traffic', async () => {
  await fc.assert(
    fc.asyncProperty(given, async ({ cause: first, later, crash, nodes, refusals, coldStartMs, vault }) => {
      const troubles = [
        ...(first === 'switchover'
          ? [command('move')(0)]
          : Array.from({ length: nodes - first.spared }, (_, n) => FAULTS[first.fault](nodes - n))),
        ...Array.from({ length: refusals }, () => failingAction('carry', 'deferred', 1)),
        ...later.map(({ name, atS }) => SECOND_FAULTS[name](atS)),
      ];
      const fleet = { nodes, bootMs: 15_000, replication: { coldStartMs }, policy: { vault }, adapt: crashAt(crash) };
      // The users' judge is left out, because a crashed controller sends no message and updates no status.
      const played = await drive(story('a random failover', 40, fleet, troubles).script);
      expect([abandonedIn(played), played.wrongs]).toEqual([[], []]);
      // Hung members keep their group, and so does a failback that fails.
      const mayKeep =
        (first !== 'switchover' && first.fault === 'hang') || later.some(({ name }) => name === 'an abort');
      const left = mayKeep && played.state?.retained !== undefined ? BLUE_KEPT.left : [];
      expect(endingOf(played)).toMatchObject({ serving: nodes, left });
    }),
    { numRuns: 25 },
  );
});
