/** Consistency checks for a standby group. Each problem is reported at the field that must change. */
import { BY_TAG } from './fleet.ts';
import type { FleetEntry } from './fleets-schema.ts';
import { routingRules, type ValidationRule } from './routing-problems.ts';
import type { UnlocatedProblem } from './yaml-source.ts';

/**
 * The number of session snapshots that are retained in the bucket. `maxAge` must cover at least this many snapshot
 * intervals, so that a usable snapshot remains if one fails.
 */
const RETAINED_SNAPSHOTS = 2;

export const standbyProblems = (name: string, entry: FleetEntry): readonly UnlocatedProblem[] => {
  const { standby, routing, sessions, member } = entry;
  const rules: readonly ValidationRule[] = [
    [
      standby !== undefined && entry.group === BY_TAG,
      ['standby'],
      `found beside group ${BY_TAG}; allowed: only with a named group, because a deployment and a failover would both move the traffic`,
    ],
    [
      standby !== undefined && routing === undefined,
      ['standby'],
      'found no routing beside it; required: the listener, rule, load balancer or record that routes traffic to the active group',
    ],
    [
      standby !== undefined && entry.application === undefined,
      ['standby'],
      'found no application beside it; required: the endpoint that verifies the new cluster before traffic is switched',
    ],
    [
      routing !== undefined && standby === undefined,
      ['routing'],
      'found no standby beside it; required: the group that traffic can be routed to',
    ],
    [
      sessions !== undefined && standby === undefined,
      ['sessions'],
      'found no standby beside it; required: the group whose cluster the sessions are copied to',
    ],
    [
      standby?.group === entry.group,
      ['standby', 'group'],
      `found "${entry.group}", which is the fleet's own group; allowed: another one`,
    ],
    [
      standby?.cluster === member.cluster,
      ['standby', 'cluster'],
      `found "${member.cluster}", which is the cluster name in member; allowed: another one, so that the two clusters never merge. For Apereo CAS, see docs/frameworks.md, "Apereo CAS"`,
    ],
    [
      sessions !== undefined && (member.version === '2.x' || member.version === '3.x'),
      ['sessions'],
      `found member version ${member.version}; allowed: 4.x or 5.x, whose sessions can be copied`,
    ],
    [
      (sessions?.vault?.maxAge ?? Infinity) < RETAINED_SNAPSHOTS * (sessions?.vault?.every ?? 0),
      ['sessions', 'vault', 'maxAge'],
      `found less than ${RETAINED_SNAPSHOTS} x every; allowed: more, so that one snapshot may fail`,
    ],
  ];
  return [...rules, ...routingRules(entry)]
    .filter(([isBroken]) => isBroken)
    .map(([, field, message]) => ({ path: ['fleets', name, ...field], message }));
};
