/**
 * Checks that no two fleets share an Auto Scaling group or a routing resource, because Quorate's actions for one fleet
 * would conflict with those for the other.
 */
import { field } from './field.ts';
import { BY_TAG } from './fleet.ts';
import type { Path } from './yaml-place.ts';
import type { UnlocatedProblem } from './yaml-source.ts';

const EXCLUSIVE: readonly { readonly paths: readonly Path[]; readonly what: string }[] = [
  { paths: [['group'], ['standby', 'group']], what: 'a group' },
  {
    paths: [
      ['routing', 'listener'],
      ['routing', 'rule'],
    ],
    what: 'a listener or rule',
  },
  { paths: [['routing', 'classic']], what: 'a load balancer' },
  { paths: [['routing', 'record', 'name']], what: 'a record' },
];

/** @param entries the fleets as written in the file, not yet validated */
export const sharedResourceProblems = (
  entries: readonly (readonly [name: string, raw: unknown])[],
): readonly UnlocatedProblem[] =>
  EXCLUSIVE.flatMap(({ paths, what }) => {
    const owners = new Map<string, string>();
    return entries.flatMap(([name, raw]) =>
      paths.flatMap((path) => {
        const value = path.reduce<unknown>((inner, step) => field(inner, String(step)), raw);
        if (typeof value !== 'string' || value === BY_TAG) return [];
        const owner = owners.get(value);
        owners.set(value, owner ?? name);
        if (owner === undefined || owner === name) return [];
        const message = `found "${value}", which fleet ${owner} watches; allowed: ${what} of its own`;
        return [{ path: ['fleets', name, ...path], message }];
      }),
    );
  });
