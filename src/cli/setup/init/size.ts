/** What `quorate init` sets and proposes for the size of the group. */
import { DEFAULT_MEMORY } from '../../../config/deploy-field.ts';
import { describeOversize } from '../../../core/model/size-limits.ts';
import { DEFAULT_POLICY } from '../../../core/policy.ts';
import { describeMemory, memoryToRaise } from '../../../deploy/memory.ts';
import { proposedRateLimit } from '../../../doctor/audit/rate-limit.ts';
import type { Field } from './fleets-document.ts';

const FUNCTIONS = { watcherMemory: 'the controller', proberMemory: 'each prober' } as const;

/** The fields under `deploy` whose default is too low for this many members. */
export const memoryFields = (members: number): readonly Field[] =>
  memoryToRaise(members, DEFAULT_MEMORY).map(([field, mb]) => [
    field,
    mb,
    `MB for ${FUNCTIONS[field]}, chosen for ${members} instances.`,
  ]);

/** The rate limit is only proposed, because raising it permits more kills. */
export const sizeNotes = (members: number, hasSetMemory: boolean): readonly string[] => {
  const oversize = describeOversize(members);
  const memory = memoryToRaise(members, DEFAULT_MEMORY);
  const limit = proposedRateLimit(members, DEFAULT_POLICY);
  return [
    oversize && `${oversize}: remediation may be late, and a switchover is refused`,
    hasSetMemory &&
      memory.length > 0 &&
      `${members} instances need ${describeMemory(memory)}; the file has that, and it raises the cost`,
    limit !== null &&
      `Quorate kills members in at most ${DEFAULT_POLICY.fleetKillsMax} incidents an hour, and then only pages. For ${members} instances, consider adding under policy:  fleetKillsMax: ${limit}`,
  ].filter((note) => typeof note === 'string');
};
