/** What the stories of the safety rules share. */
import { blocksOf } from '../../../../src/core/model/actions.ts';
import type { Played, Script } from '../../world/drive.ts';
import { at, type Trouble } from '../../world/faults.ts';

/** The member reaches no peer, and runs alone after the heartbeat timeout. */
export const severed = (member: number, atS = 0, forS = Infinity): Trouble => ({
  at: at(atS),
  what: 'severed',
  nodes: [member - 1],
  lastsMs: forS * 1_000,
});

/** Hosts report this about a service whose process runs. */
export const runningAs =
  (report: string): NonNullable<Script['adapt']> =>
  (deps) => ({
    ...deps,
    actuator: {
      ...deps.actuator,
      commandResults: async (...args) =>
        (await deps.actuator.commandResults(...args)).map((result) =>
          result.status === 'succeeded' && result.detail.startsWith('running') ? { ...result, detail: report } : result,
        ),
    },
  });

/** The distinct reasons of all blocks, one per line. */
export const reasonsOf = ({ reports }: Played): string =>
  [...new Set(reports.flatMap(({ plan }) => blocksOf(plan).map(({ reason }) => reason)))].join('\n');
