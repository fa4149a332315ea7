/** Checks the end of a story in which operators have repaired every fault. */
import type { Played, Script } from './drive.ts';
import { NEVER } from './node.ts';

/** The controller must be idle, find the cluster healthy, and have closed every incident that it announced. */
export const unrecoveredIn = (played: Played): readonly string[] => {
  const last = played.reports.at(-1);
  const isCalm = last?.plan.kind === 'watch' && last.inFlight === null && last.finishing.length === 0;
  return [
    ...(isCalm && last.cluster.condition === 'Quorate' ? [] : [`it ends with: ${last?.sentence}`]),
    ...unclosedIn(played),
  ];
};

/** A reminder or a piece of advice opens no incident. */
export const unclosedIn = ({ messages }: Played): readonly string[] => {
  const last = messages.findLast(({ kind }) => kind !== 'reminder');
  return last === undefined || last.kind === 'closing' ? [] : [`the incident was never closed: ${last.subject}`];
};

/** Quorate must have undone its deregistrations, fences and suspensions. */
export const leftOversIn = ({ truth, acts }: Played, { troubles }: Script): readonly string[] => {
  // Quorate does not retry a registration that AWS has permanently refused.
  const isRefused = troubles.some((each) => each.what === 'answer' && each.act === 'register' && each.as === 'failed');
  const own = new Set(acts.flatMap(({ act }) => ('target' in act ? [act.target.instanceId] : [])));
  const left = truth
    .staying()
    .filter((node) => node.deregisteredAtMs !== NEVER && own.has(node.instanceId) && !isRefused);
  return [
    ...left.map(({ instanceId }) => `${instanceId} is left out of the load balancer`),
    ...truth.groups[truth.active].suspended.map((name) => `${name} is left suspended`),
    ...truth.fenced().map((fence) => `a fence is left: ${fence}`),
  ];
};
