/**
 * Records the members that an incident's messages name, so that `history` and reports name them too. The incident's
 * `members` has only those that failed past their tolerance, or that Quorate acted on.
 */

import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { NODE_CONDITIONS } from '../model/stored/group.ts';
import type { Incident } from '../model/stored/history.ts';
import { type Problem, rankOf, type Section, type Situation } from './problem.ts';

/** With these limits, the list takes at most 2,500 bytes of the row. */
const ENTRIES_MAX = 8;
const MEMBERS_MAX = 48;
const TEXT_MAX = 120;

const FAILS_CHECK = 'fails its application check';

/** The problems that a member can have while its diagnosis shows nothing, or something else. */
const BY_SECTION: Partial<Readonly<Record<Section, string>>> = {
  'crash-loop': 'keeps crashing',
  'planned-stops': 'was deregistered and stopped',
  'member-gets-no-traffic': 'gets no traffic',
  'member-runs-alone': 'did not find the cluster',
  'missing-members': 'did not join within the startup grace',
  'running-out-of-memory': 'is running out of memory',
  'slow-members': 'responds slowly',
  'instance-refresh-halted': 'is new in an instance refresh, and does not serve',
  'members-are-leaving-together': 'is leaving with data that no remaining member holds',
  'members-leave-without-a-backup': 'is leaving without a backup',
  'terminations-outrun-new-members': 'is leaving before its successor has joined',
};

/** The signs that can outlast the diagnosis that they rest on, or that have none. */
const BY_SIGN: Readonly<Record<string, string>> = {
  application: FAILS_CHECK,
  silent: 'misses probes',
  cut: 'is cut off from another member',
  late: 'responds slowly',
  down: 'is down, but still gets requests',
  apart: 'runs apart from the cluster',
};

type Named = readonly [instanceId: InstanceId, because: string];

/** Not every member of the summary fails: it also has those that are starting or leaving. */
export const failingMembersOf = ({ summary, group }: Situation): readonly InstanceId[] =>
  (summary.members ?? [])
    .map(({ instanceId }) => instanceId)
    .filter((id) => group.nodes[id]?.failingSinceMs != null && group.nodes[id].condition !== 'Starting');

/** @param problems all of the fleet's problems, because a message may lead with one that is no news */
const namedIn = (situation: Situation, problems: readonly Problem[]): readonly Named[] => {
  const { summary, group, nowMs } = situation;
  const { degraded = [], degrading = [], members = [], symptoms = [], outage } = summary;
  const signs = outage?.seenAtMs === nowMs ? (outage.signs ?? []) : [];
  // An operation in progress has its entries in the action log. In shadow mode there is none.
  const sections = problems.filter(
    ({ level, section }) =>
      rankOf(level) >= rankOf('notice') && (section !== 'progress-messages' || summary.would !== undefined),
  );
  const reasonOf = (instanceId: InstanceId): string => {
    const isOwn = isSame({ instanceId });
    const { condition = 'Healthy', failingSinceMs = null } = group.nodes[instanceId] ?? {};
    const [because = 'has a problem'] = [
      [...degraded, ...degrading].find(isOwn)?.because,
      ...sections.map(({ section, victims }) => (victims?.includes(instanceId) ? BY_SECTION[section] : undefined)),
      condition === 'Healthy' && failingSinceMs === null && symptoms.includes(instanceId) ? FAILS_CHECK : undefined,
      members.find(isOwn)?.because,
      ...signs.map(({ kind, instanceIds }) => (instanceIds.includes(instanceId) ? BY_SIGN[kind] : undefined)),
      condition === 'Healthy' ? undefined : NODE_CONDITIONS[condition],
    ].filter((each) => each !== undefined);
    return because.slice(0, TEXT_MAX);
  };
  const instanceIds = [
    ...[...degraded, ...degrading].map(({ instanceId }) => instanceId),
    ...sections.flatMap(({ victims = [] }) => victims),
    ...signs.flatMap((each) => each.instanceIds),
    ...failingMembersOf(situation),
  ];
  return [...new Set(instanceIds)].map((id) => [id, reasonOf(id)]);
};

/** Adds the members that the message of this tick names, and that the incident does not have yet. */
export const withReported = (incident: Incident, situation: Situation, problems: readonly Problem[]): Incident => {
  const { members, otherMembers = [], reported: known = [] } = incident;
  const ids = known.flatMap(({ instanceIds }) => instanceIds);
  const added = namedIn(situation, problems)
    .filter(([instanceId]) => ![...ids, ...otherMembers].includes(instanceId) && !members.some(isSame({ instanceId })))
    .slice(0, Math.max(0, MEMBERS_MAX - ids.length));
  if (added.length === 0) return incident;
  const reported = [...known];
  for (const [because, own] of Map.groupBy(added, ([, reason]) => reason)) {
    const instanceIds = own.map(([instanceId]) => instanceId);
    const last = reported.length < ENTRIES_MAX ? undefined : reported.pop();
    reported.push(
      last === undefined
        ? { atMs: situation.nowMs, because, instanceIds }
        : {
            atMs: last.atMs,
            because: 'had a problem, then or later',
            instanceIds: [...last.instanceIds, ...instanceIds],
          },
    );
  }
  return { ...incident, reported };
};

/** Drops the members whose reported failure has gone on past its tolerance, because the incident now has its story. */
export const withoutRecorded = (incident: Incident): Incident => {
  const { reported: known = [], ...others } = incident;
  const { members, otherMembers = [] } = incident;
  const reported = known.flatMap((each) => {
    const isRecorded = (id: InstanceId): boolean =>
      otherMembers.includes(id) || members.some(({ instanceId, sinceMs }) => instanceId === id && sinceMs <= each.atMs);
    const instanceIds = each.instanceIds.filter((id) => !isRecorded(id));
    return instanceIds.length === 0 ? [] : [{ ...each, instanceIds }];
  });
  return reported.length === 0 ? others : { ...others, reported };
};
