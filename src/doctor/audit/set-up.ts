/**
 * The steps to the recommended set-up (docs/tuning.md), in the order in which they are safe to take. A step is
 * recommended only once what it relies on has been read and is in place. Steps are choices, so they change no verdict.
 */

import { withSafeCopies } from '../../core/derived/policy-in-force.ts';
import { DEFAULT_BACKUPS } from '../../core/model/backup-count.ts';
import { MIN_MEMBERS_FOR_QUORUM } from '../../core/model/diagnosis.ts';
import { FAST } from '../../core/policy.ts';
import { seconds } from '../../core/seconds.ts';
import { shell } from '../../core/shell.ts';
import { isKnown } from './bounds.ts';
import type { AuditFinding } from './evaluate.ts';
import type { AuditFacts, HostFacts } from './facts.ts';
import { HEARTBEAT_S, inEveryMap, RESTART_TWICE } from './findings.ts';
import { applicationMaps, entryFor } from './maps.ts';
import type { RecoverySettings } from './recovery-settings.ts';
import type { AuditedSettings } from './settings.ts';
import { FREE, type Price, tradeOffsOf } from './trade-offs.ts';
import { describeZoneLimit, inThreeZones, lacksThirdZone, THIRD_ZONE_REMEDY } from './zones.ts';

export interface SetUpStep {
  /** The state to reach. */
  readonly goal: string;
  /** `next`: it is recommended now. `later`: something else comes first. `unknown`: its setting was not read. */
  readonly status: 'done' | 'next' | 'later' | 'unknown';
  /** With `later`, what comes first. */
  readonly needs?: string;
}

interface Fleet extends AuditFacts, Omit<AuditedSettings, 'unread'> {
  /** The lowest synchronous backup count of all maps; `null`: it was not read from every running member. */
  readonly backups: number | null;
}

export interface Step {
  /** The recommendation's row in docs/findings.md. */
  readonly name: string;
  readonly action: string;
  readonly goal: string;
  /** The settings that the step changes, as far as the forecast has them. */
  readonly right: (recovery: RecoverySettings) => Partial<RecoverySettings>;
  /** `null`: not read. */
  readonly isDone: (fleet: Fleet) => boolean | null;
  /** What must hold first, each with its description. */
  readonly needs: (fleet: Fleet) => readonly (readonly [boolean, string])[];
  readonly advice: (
    fleet: Fleet,
  ) => Pick<AuditFinding, 'read' | 'costs' | 'remedy'> & Partial<Pick<AuditFinding, 'commands' | 'snippet'>>;
  /** What the step costs beyond what trade-offs.ts derives from the forecast. */
  readonly price?: Partial<Price>;
}

const BACKUPS = 2;
const DAY_MS = 86_400_000;
const QUIET_DAYS = 14;
/** The quickest health check that a target group allows. */
export const QUICK_CHECK = { intervalS: 5, timeoutS: 2, failures: 2, successes: 2 } as const;

const acts = ({ recovery }: Fleet) => [recovery.isDeployed && recovery.acts, 'a deployment in act mode'] as const;
const restarts = ({ fleet }: Fleet) => [fleet.policy.restart === true, 'policy.restart'] as const;
const hasBackups = (fleet: Fleet) => [keepsTwoBackups(fleet) === true, 'two backups of every map'] as const;
const hasThree = ({ recovery }: Fleet) => [recovery.members >= MIN_MEMBERS_FOR_QUORUM, 'three members'] as const;
const silencesOf = ({ controller }: Fleet) => (controller.ok ? controller.value.silences : undefined);

/** No member has recovered by itself from a silence that this tolerance would have ended with a kill. */
const outlasts = (fleet: Fleet, toleranceMs: number) =>
  [
    (silencesOf(fleet)?.longestMs ?? Infinity) <= toleranceMs,
    `a record without a silence of over ${seconds(toleranceMs)} in 30 days`,
  ] as const;

/** The settings with which every entry has two backups. */
export const twoBackups = (recovery: RecoverySettings): Partial<RecoverySettings> => ({
  backups: Math.max(recovery.backups, BACKUPS),
  ...(lacksThirdZone(recovery) && inThreeZones(recovery)),
});

/** `null`: not read. Too few zones rule a second backup out, even if the counts of some maps were not read. */
const keepsTwoBackups = ({ backups, recovery: good, worst }: Fleet): boolean | null => {
  if (backups !== null && backups < BACKUPS) return false;
  if (!lacksThirdZone(good)) return backups === null ? null : true;
  return isKnown({ good, worst }, 'isZoneAware') && (backups ?? good.backups) >= BACKUPS ? false : null;
};

const secondBackupAdvice = ({ backups: lowest, recovery }: Fleet): ReturnType<Step['advice']> => {
  const backups = lowest ?? recovery.backups;
  const costs = [{ effect: 'sessions are lost', gain: 'no session is lost', when: 'two members fail together' }];
  const zoneLimit = describeZoneLimit({ ...recovery, backups });
  if (backups >= BACKUPS) return { read: zoneLimit, costs, remedy: THIRD_ZONE_REMEDY };
  const read = `the lowest backup-count is ${backups}, including maps without a configuration`;
  const remedy = `set backup-count to ${BACKUPS} for the map default and for every other map, in the launch template or image too. ${RESTART_TWICE}`;
  const advice = { read, costs, remedy, snippet: inEveryMap(`<backup-count>${BACKUPS}</backup-count>`) };
  return lacksThirdZone(recovery)
    ? { ...advice, read: `${read}; ${zoneLimit}`, remedy: `${THIRD_ZONE_REMEDY}. Then ${remedy}` }
    : advice;
};

export const STEPS: readonly Step[] = [
  {
    name: 'no restart',
    action: 'Restart failed members in place',
    right: ({ policy }) => ({ policy: { ...policy, restart: true } }),
    goal: 'policy.restart: true',
    isDone: (fleet) => restarts(fleet)[0],
    needs: () => [],
    advice: ({ fleet: { member } }) => ({
      read: 'policy.restart is off',
      costs: [
        {
          effect: 'the cluster waits for a new instance to boot',
          gain: 'the member restarts in place, without a new instance,',
          when: 'a member hangs or crashes',
        },
      ],
      remedy: `set policy.restart: true and deploy${member.service === null ? ', if a container engine runs the member; doctor checks that' : ''}`,
    }),
    price: { risk: 'a fault of the host itself strikes a second time before the instance is replaced' },
  },
  {
    name: 'second backup',
    action: 'Keep two backups',
    right: twoBackups,
    goal: 'two backups of every map',
    isDone: keepsTwoBackups,
    needs: (fleet) => [hasThree(fleet)],
    advice: secondBackupAdvice,
  },
  {
    name: 'health check type',
    action: 'Use the health check type EC2',
    right: () => ({ usesElbChecks: false }),
    goal: 'health check type EC2',
    isDone: ({ recovery }) => !recovery.usesElbChecks,
    needs: (fleet) => [acts(fleet)],
    advice: ({ names }) => ({
      read: 'the group has the health check type ELB',
      costs: [
        {
          effect: 'Auto Scaling may terminate members that hold the only copies',
          gain: 'Auto Scaling spares the members that hold the only copies',
          when: 'all targets fail while Quorate cannot act',
        },
      ],
      remedy: "set the group's health check type to EC2",
      commands: [
        shell`aws autoscaling update-auto-scaling-group --auto-scaling-group-name ${names.group} --health-check-type EC2 --region ${names.region}`,
      ],
    }),
    price: { risk: 'while Quorate is paused or down, nothing replaces an instance whose application has failed' },
  },
  {
    name: 'quick check',
    action: 'Use the quickest health check',
    right: () => ({ check: QUICK_CHECK }),
    goal: 'the quickest health check',
    isDone: ({ targetGroups, recovery: { check } }) =>
      targetGroups.ok ? check.intervalS <= QUICK_CHECK.intervalS && check.failures <= QUICK_CHECK.failures : null,
    needs: ({ recovery }) => [
      [!recovery.usesElbChecks, 'health check type EC2'],
      [!recovery.checkDependsOnCluster, 'a health check path that depends on one member alone'],
    ],
    advice: ({ descriptions, names }) => ({
      read: descriptions.check ?? '',
      costs: [
        {
          effect: 'failed members get requests for longer',
          gain: 'failed members stop getting requests sooner',
          when: 'nothing drains them',
        },
      ],
      remedy: `check every ${QUICK_CHECK.intervalS} s, with a timeout of ${QUICK_CHECK.timeoutS} s and both thresholds at ${QUICK_CHECK.failures}`,
      commands: [
        shell`aws elbv2 modify-target-group --target-group-arn ${names.checked} --health-check-interval-seconds ${QUICK_CHECK.intervalS} --health-check-timeout-seconds ${QUICK_CHECK.timeoutS} --unhealthy-threshold-count ${QUICK_CHECK.failures} --healthy-threshold-count ${QUICK_CHECK.successes} --region ${names.region}`,
      ],
    }),
    price: { risk: 'a target whose health page is slow for 7 s gets no requests for about 10 s' },
  },
  {
    name: 'profile fast',
    action: 'Use the profile fast',
    right: ({ policy }) => ({ policy: { ...policy, ...FAST } }),
    goal: 'profile: fast',
    isDone: ({ fleet }) => fleet.policy.witnessedToleranceMs !== undefined,
    needs: (fleet) => [
      hasBackups(fleet),
      outlasts(fleet, FAST.witnessedToleranceMs),
      [(silencesOf(fleet)?.quietMs ?? 0) >= QUIET_DAYS * DAY_MS, `${QUIET_DAYS} recorded days without a silence`],
    ],
    advice: (fleet) => ({
      read: `no member has been silent and recovered by itself for ${Math.floor((silencesOf(fleet)?.quietMs ?? 0) / DAY_MS)} days`,
      costs: [
        {
          effect: `requests wait for ${seconds(fleet.fleet.policy.silenceToleranceMs)} of tolerance instead of ${seconds(FAST.witnessedToleranceMs)}`,
          gain: `requests wait for only ${seconds(FAST.witnessedToleranceMs)} of tolerance`,
          when: 'a host vanishes',
        },
      ],
      remedy: 'set profile: fast and deploy. It needs a unit or container that can restart the member',
    }),
    price: {
      money: 'about $4 a month for three members; quorate check --cost has your figure',
      risk: 'a network outage of over 3 s on one host restarts its member, and a pause of 2 s takes a member out of the load balancer for 12 s',
    },
  },
  {
    name: 'short heartbeat timeout',
    action: `Raise the heartbeat timeout to ${HEARTBEAT_S} s`,
    right: () => ({ heartbeatS: HEARTBEAT_S }),
    goal: `a heartbeat timeout of ${HEARTBEAT_S} s`,
    isDone: ({ recovery: good, worst }) =>
      isKnown({ good, worst }, 'heartbeatS') ? good.heartbeatS === HEARTBEAT_S : null,
    // A longer timeout is a finding. A shorter one is all that ends a hang until Quorate does.
    needs: (fleet) => [
      [fleet.recovery.heartbeatS < HEARTBEAT_S, 'the remedy for the long heartbeat timeout'],
      acts(fleet),
      hasBackups(fleet),
      [
        withSafeCopies(fleet.fleet.policy).restartMajority === true,
        'a policy that allows the restart of a hung majority',
      ],
    ],
    advice: ({ descriptions }) => ({
      read: descriptions.heartbeatS ?? '',
      costs: [
        {
          effect: 'the cluster splits, and writes are lost when it merges',
          gain: 'the cluster stays whole',
          when: 'a pause or a network outage outlasts the present timeout',
        },
      ],
      remedy: `set hazelcast.max.no.heartbeat.seconds to ${HEARTBEAT_S}, and restart the members one at a time`,
    }),
    price: {
      risk: 'a hang also lasts longer if a safety rule blocks the kill',
    },
  },
];

export interface SetUp {
  readonly setUp: readonly SetUpStep[];
  /** The steps that are due now. */
  readonly recommendations: readonly AuditFinding[];
}

export const setUpOf = (
  facts: AuditFacts,
  settings: Omit<AuditedSettings, 'unread'>,
): SetUp & { readonly withSteps: (recovery: RecoverySettings) => RecoverySettings } => {
  const fleet = { ...facts, ...settings, backups: lowestBackupCount(facts) };
  const judged = STEPS.map((step) => ({ step, progress: progressOf(step, fleet) }));
  const due = judged.flatMap(({ step, progress }) => (progress.status === 'next' ? [step] : []));
  return {
    setUp: judged.map(({ step: { goal }, progress }) => ({ goal, ...progress })),
    recommendations: due.map((step) => recommendationOf(step, fleet)),
    withSteps: (recovery) => due.reduce(withStep, recovery),
  };
};

const withStep = (recovery: RecoverySettings, { right }: Step): RecoverySettings => ({
  ...recovery,
  ...right(recovery),
});

const recommendationOf = (step: Step, fleet: Fleet): AuditFinding => ({
  name: step.name,
  action: step.action,
  severity: 'low',
  commands: [],
  flags: [],
  ...step.advice(fleet),
  source: 'docs/tuning.md, "Recommended settings"',
  price: FREE,
  ...tradeOffsOf(
    // The steps count the backups of all maps, also of those without a configuration.
    { good: { ...fleet.recovery, backups: fleet.backups ?? fleet.recovery.backups }, worst: fleet.worst },
    { apply: (each) => withStep(each, step), price: step.price, needs: step.needs(fleet).map(([, what]) => what) },
  ),
});

const progressOf = ({ isDone, needs }: Step, fleet: Fleet): Omit<SetUpStep, 'goal'> => {
  const done = isDone(fleet);
  if (done !== false) return { status: done === null ? 'unknown' : 'done' };
  const missing = needs(fleet).find(([holds]) => !holds);
  return missing === undefined ? { status: 'next' } : { status: 'later', needs: missing[1] };
};

const lowestBackupCount = ({ hosts, group }: AuditFacts): number | null => {
  if (!hosts.ok || !group.ok || hosts.value.length < Math.max(1, group.value.instances.length)) return null;
  const isRead = ({ settings, hasUnreadMaps }: HostFacts): boolean =>
    settings['configuration'] === 'member' && !hasUnreadMaps;
  const countsOn = (host: HostFacts): readonly number[] => [
    entryFor('default', host.maps)?.syncBackups ?? DEFAULT_BACKUPS,
    ...applicationMaps(host).map(({ syncBackups }) => syncBackups),
  ];
  return hosts.value.every(isRead) ? Math.min(...hosts.value.flatMap(countsOn)) : null;
};
