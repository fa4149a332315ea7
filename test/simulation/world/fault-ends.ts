/** The faults that end with their process or their instance, or when operators repair them. */
import type { Trouble } from './faults.ts';
import { hasAddress, NEVER, type Node } from './node.ts';
import type { Truth } from './world.ts';

type ApplicationFault = Extract<Trouble, { what: 'application' }>;

/** The time from which a new process works; `NEVER` if none does while the fault lasts. */
export const returnOf = ({ at, endsWithProcess, awayMs = 0 }: ApplicationFault): number =>
  endsWithProcess ? at + awayMs : NEVER;

/** Whether the fault concerns the member's present process. */
export const affectsApplication = (truth: Truth, fault: ApplicationFault, node: Node): boolean =>
  (fault.nodes === undefined || truth.hit(fault, node)) &&
  node.spawnedAtMs <= returnOf(fault) &&
  !(fault.reconnects && node.spawnedAtMs < fault.at && truth.nowMs >= returnOf(fault));

export const canEndEarly = (fault: Trouble): boolean =>
  fault.what === 'packetLoss' ||
  (fault.what === 'link' && fault.lastsMs === Infinity) ||
  (fault.what === 'application' && fault.endsWithProcess === true);

export const hasEndedEarly = (truth: Truth, fault: Trouble): boolean =>
  fault.what === 'application'
    ? truth.nowMs >= returnOf(fault) &&
      !truth.nodes.some((node) => hasAddress(node, truth.nowMs) && affectsApplication(truth, fault, node))
    : truth.struckBy(fault).some((node) => !hasAddress(node, truth.nowMs));
