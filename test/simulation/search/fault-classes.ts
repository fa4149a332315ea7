/** The classes of fault by which a search reports its comparison with ELB health checks. */
import type { Trouble } from '../world/faults.ts';

const classOf = (trouble: Trouble): string => {
  if (trouble.what === 'node') return trouble.fault.kind;
  if (trouble.what === 'strain') return `${trouble.delayMs === Infinity ? 'stall' : 'slowness'} on ${trouble.on}`;
  if (trouble.what !== 'application') return trouble.what;
  if (trouble.endsWithProcess) return trouble.nodes === undefined ? 'databaseFailover' : 'poolFills';
  return trouble.preventsStart ? 'databaseOutage' : 'application';
};

export const faultClassesOf = (troubles: readonly Trouble[]): ReadonlySet<string> => new Set(troubles.map(classOf));
