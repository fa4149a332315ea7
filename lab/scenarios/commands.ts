/**
 * SSM commands that are lost, delayed or fail. The documents belong to the controller, so a run without it has none.
 */
import type { Stage } from '../run/stage/stage.ts';

export const documentsOf = ({ region }: Stage, end: string): readonly string[] =>
  [...region.ssm.documents.keys()].filter((name) => name.endsWith(end));

/**
 * Stops all commands from reaching a host, as when it is cut off. AWS takes minutes to report the agent as lost, so
 * Quorate does not know.
 * @returns a function that delivers them
 */
export const loseCommands = (stage: Stage, instanceId: string): (() => void) => holdCommands(stage, instanceId, '');

/** Delays kills and quarantines, because an eviction begins with either. @returns a function that delivers them */
export const holdTakeOuts = (stage: Stage, instanceId: string): (() => void) =>
  holdCommands(stage, instanceId, 'kill-member', 'quarantine-member');

const holdCommands = (stage: Stage, instanceId: string, ...nameEnds: readonly string[]): (() => void) => {
  const releases = nameEnds
    .flatMap((end) => documentsOf(stage, end))
    .map((document) => stage.region.ssm.hold(instanceId, document));
  return () => {
    for (const release of releases) release();
  };
};

/** Makes every fence command fail on a host. @returns a function that ends the fault */
export const failFences = (stage: Stage, instanceId: string): (() => void) => {
  const ends = documentsOf(stage, 'fence-peer').map((document) => stage.region.ssm.fail(instanceId, document));
  return () => {
    for (const end of ends) end();
  };
};
