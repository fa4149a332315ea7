/** Failures of applications that restarts cure, on fleets that may have little capacity to spare. */
import fc from 'fast-check';
import { at, type Trouble } from '../world/faults.ts';
import { is } from '../world/random-faults.ts';
import { LOAD_MAX } from '../world/unended.ts';
import { ordinaryFleet } from './draw-fleets.ts';
import type { RandomStory } from './stories.ts';

const UNTIL_RESTART = { what: 'application', seenBy: 'everyone', endsWithProcess: true, lastsMs: Infinity } as const;
const FIRST_MS = at(90);

const answer = is({}, { answersErrors: true } as const);

/** One server, several or all, at once or in turn. */
const inTurn = (nodes: number): fc.Arbitrary<readonly Trouble[]> =>
  fc
    .tuple(
      is(1, 1, 2, nodes, nodes).chain((length) =>
        fc.shuffledSubarray([...Array(nodes).keys()], { minLength: length, maxLength: length }),
      ),
      is(0, 20_000, 60_000, 120_000, 180_000),
      answer,
    )
    .map(([members, apartMs, how]) =>
      members.map((member, index) => ({ ...UNTIL_RESTART, ...how, at: FIRST_MS + index * apartMs, nodes: [member] })),
    );

/**
 * Only the processes that start after the dependency's return work, and perhaps those that ran before. Meanwhile, they
 * may not start at all, and EC2 may end an instance.
 */
const dependency: fc.Arbitrary<readonly Trouble[]> = fc
  .tuple(is(0, 60_000, 180_000, 360_000, 600_000), answer, is('', '', 'preventsStart', 'reconnects', 'replaced'))
  .map(([awayMs, how, also]) => [
    { ...UNTIL_RESTART, ...how, at: FIRST_MS, awayMs, ...(also === 'reconnects' && { reconnects: true as const }) },
    ...(also === 'preventsStart' && awayMs > 0
      ? [
          {
            at: FIRST_MS,
            what: 'application',
            seenBy: 'everyone',
            ...how,
            preventsStart: true,
            lastsMs: awayMs,
          } as const,
        ]
      : []),
    ...(also === 'replaced' ? [{ at: FIRST_MS + 10_000, what: 'ended', nodes: [0] } as const] : []),
  ]);

/** A peak may have overloaded the fleet before the first failure. */
const load: fc.Arbitrary<readonly Trouble[]> = fc
  .tuple(is(0, 0.3, 0.5, 0.6, 0.7, 0.75, 0.8, LOAD_MAX), is(6_000, 10_000), is(false, false, false, true))
  .map(([level, queueMs, hasPeak]) => [
    ...(level === 0 ? [] : [{ at: at(), what: 'load', level, queueMs, lastsMs: Infinity } as const]),
    ...(hasPeak ? [{ at: at(), what: 'load', level: 1.2, queueMs, lastsMs: 60_000 } as const] : []),
  ]);

export const curableFailure: fc.Arbitrary<RandomStory> = fc
  .tuple(ordinaryFleet, is(2, 2, 3, 3, 3, 4, 5, 6), fc.boolean())
  .chain(([drawn, nodes, stopsGracefully]) => {
    const fleet = { ...drawn, nodes, stopsGracefully, policy: { ...drawn.policy, restart: true as const } };
    return fc
      .tuple(load, fc.oneof({ weight: 2, arbitrary: inTurn(nodes) }, { weight: 1, arbitrary: dependency }))
      .map((troubles) => ({ kind: 'curable', fleet, troubles: troubles.flat() }));
  });
