/** The rows of the table (sections.ts) for lost quorum, failing requests and blocked actions. */

import { mainBlock } from '../../core/alerting/blocks.ts';
import { type Culprit, culpritOf, stallingMembersOf } from '../../core/alerting/culprit.ts';
import { impactOf } from '../../core/alerting/impact.ts';
import { isFlapping } from '../../core/alerting/outage.ts';
import type { Situation } from '../../core/alerting/problem.ts';
import { isCapacityShort, lastingBlocksOf } from '../../core/alerting/problems.ts';
import { spentLimitOf } from '../../core/alerting/reminders.ts';
import { failingMembersOf } from '../../core/alerting/reported-members.ts';
import { isAtOwner, NO_TARGET_HEALTH } from '../../core/alerting/signs.ts';
import { ALERT_TIMES } from '../../core/alerting/times.ts';
import { lossWithOnly } from '../../core/data/loss.ts';
import { degradationOf } from '../../core/diagnosis/degradation.ts';
import { overrideCommand } from '../../core/model/actions.ts';
import { isSame } from '../../core/model/observed/identity.ts';
import { restartsInProgress } from '../../core/model/restarts.ts';
import type { Eviction } from '../../core/model/stored/eviction.ts';
import type { Symptom } from '../../core/model/symptoms.ts';
import { ruleOf } from '../../core/safety/names.ts';
import { awsCommand, shell } from '../../core/shell.ts';
import { listMembers } from '../../text/affected-members.ts';
import { describeObservation, describeSign, usersClaimOf } from '../../text/claims.ts';
import { describeBudget } from '../../text/degrading.ts';
import { describeUnserved } from '../../text/impact.ts';
import { span } from '../../text/span.ts';
import { type Subject, subjectFromData } from '../../text/subjects.ts';
import { describeOutsiders } from '../../text/tick.ts';
import { APPLICATIONS } from './application-rows.ts';
import { checkStatusOf, diagnosesOf, launchFailureOf } from './reasons.ts';
import type { Row, Wording } from './row.ts';
import { check, type Step } from './row.ts';

const SEE_APPLICATION = check("check the application's log, its dependencies and its last release");

const NOTHING_TO_REMEDY = 'takes no action, because every member passes its probes';

const restartOptionOf = ({ summary: { accepted } }: Situation): Pick<Step, 'option'> => {
  const [instanceId] = accepted?.restart ?? [];
  if (instanceId === undefined) return {};
  const command = shell`restart ${instanceId} --reason "..."`;
  return { option: { text: 'restart one member, to see whether a new process serves', command } };
};

const CAUSES_TO_CHECK: Readonly<Record<string, string>> = {
  silence: "check the garbage collection log and the heap size, and then the host's CPU and network",
  slowness: 'look for a hot key or a busy host',
  link: 'check the route tables, network ACLs and security groups between the members',
  application: SEE_APPLICATION.text,
} satisfies Record<Symptom, string>;

export const causeStepOf = ({ symptom, isNetworkFault }: Pick<Culprit, 'symptom' | 'isNetworkFault'>): Step =>
  symptom === 'silence' && isNetworkFault
    ? check("check the host's network: dropped packets, the instance's network allowances, and its zone")
    : check(CAUSES_TO_CHECK[symptom] ?? 'check the member');

const REMOVE_CAUSE = check('remove the cause that blocks Quorate');
const SEE_MEMBERS = check('check the members that fail, and whether a deployment is restarting them');
const SEE_OWNERS = check('bring back the members that store the data, including any outside the group');
const SEE_WAIT = check(
  'find out what the member waits for, or what cuts it off. Do not restart it: that can lose data',
);
const AWAIT_DROP = check(
  'let the new member at its address start, or the heartbeat time out. Do not evict the new one',
);
const COMPARE_PROBERS: Step = {
  text: 'call the application from outside, then compare what each prober sees',
  command: 'probe',
};

const answeringOf = ({ group }: Situation): readonly string[] =>
  group.core.filter((id) => group.nodes[id]?.failingSinceMs === null);

/** The members whose stall has come from a member that was killed. The remedy check says so only after their tolerance. */
const nextToStallOf = ({ summary: { suspects = [] } }: Situation): readonly string[] =>
  suspects.filter(({ reprieve }) => reprieve === 'futile').map(({ instanceId }) => instanceId);

const movedStallOf = (situation: Situation): readonly string[] =>
  diagnosesOf(situation, nextToStallOf(situation)).map(
    (each) => `${each}. The fault follows the data: it has moved there from a member that was killed`,
  );

export const withoutQuorum = (situation: Situation): Wording => {
  const { state, summary } = situation;
  const share = state.incident?.loss === undefined ? lossWithOnly(state, answeringOf(situation)) : undefined;
  const risk = share
    ? `${share.percent === 100 ? 'all' : `about ${share.percent} % of the`} sessions are held only by the missing members`
    : 'one more failure can lose sessions';
  return {
    title: 'quorum lost',
    why: [...movedStallOf(situation), summary.because ?? '', ...launchFailureOf(situation), ...diagnosesOf(situation)],
    ...(share !== undefined && { risk }),
    ...(share && { riskPercent: share.percent }),
  };
};

const quorumStepOf = (situation: Situation): Step => {
  const { state, summary } = situation;
  const keep =
    answeringOf(situation).length > 0 ? '. Do not restart healthy members: they hold the remaining sessions' : '';
  if (state.failover !== null && summary.holds?.some(({ override }) => override?.name === 'failover') === true)
    return {
      text: `let the failover wait until Hazelcast drops the failed members. To end the wait, fail over by hand, which kills them and destroys what only they hold${keep}`,
      command: 'failover --dry-run',
    };
  if (state.failover !== null)
    return {
      text: `let the ${state.failover.path === 'move' ? 'failover' : 'rebuild'} finish, and follow it${keep}`,
      command: 'status',
    };
  if (summary.signs?.some(({ onlyBy = NO_TARGET_HEALTH }) => onlyBy !== NO_TARGET_HEALTH) === true)
    return COMPARE_PROBERS;
  if (summary.signs?.some(({ kind }) => kind === 'cut') === true) return NETWORK_STEP;
  if (nextToStallOf(situation).length > 0) return SEE_WAIT;
  const block = mainBlock(summary.holds ?? [], state);
  const isOfData = block !== undefined && block.override?.name !== 'failover' && ruleOf(block).protectsData;
  const blockStep = isOfData ? blockStepOf(situation) : REMOVE_CAUSE;
  if (blockStep !== REMOVE_CAUSE) return blockStep;
  const isAwaited = summary.holds?.some(
    ({ rail, override, untilMs }) => rail === 'I13' && override?.name === 'failover' && untilMs !== null,
  );
  if (isAwaited === true && summary.mode === 'act')
    return {
      text: `bring the members back without a restart, or Quorate goes on without them when the wait ends. Fail over sooner only if they cannot return${keep}`,
      command: 'failover --dry-run',
    };
  const first =
    summary.signs?.some(isAtOwner) === true
      ? 'decide whether to fail over'
      : 'start the members if they were only stopped, or else fail over';
  if (summary.mode === 'shadow')
    return { text: `${first}. In shadow mode, that is done by hand${keep}`, command: 'plan' };
  return {
    text: `${first}. Preview that and its loss, then run it with --reason instead of --dry-run${keep}`,
    command: 'failover --dry-run',
  };
};

const NETWORK_STEP = check(
  'check the availability zones, route tables, network ACLs and security groups. Do not restart members',
);

const blockStepOf = (situation: Situation): Step => {
  const block = mainBlock(lastingBlocksOf(situation), situation.state);
  const { override, instanceId = null, code } = block ?? {};
  if (code === 'syncing') return { text: 'wait until backups are in sync', command: 'status --wait' };
  const isKept = lastingBlocksOf(situation).some((each) => each.code === 'kept' && each.instanceId === instanceId);
  if (isKept)
    return {
      text: 'if nobody needs the instance any more, let Quorate act on it',
      command: shell`keep ${instanceId ?? ''} --end`,
    };
  if (block !== undefined && lastingBlocksOf(situation).every((each) => ruleOf(each).isForbidden === 'tag'))
    return { text: 'add the tag if Quorate may act, or else act by hand', command: 'plan' };
  if (block === undefined || override === undefined) return REMOVE_CAUSE;
  const overriding = {
    text: 'overrule Quorate. The command shows what that costs, and asks you first',
    command: overrideCommand(override.name, instanceId),
  };
  if (!ruleOf(block).protectsData) return { ...overriding, text: `remove the cause, or ${overriding.text}` };
  const step =
    code === 'awaited'
      ? {
          text: 'bring the member back without a restart, or it is quarantined when the wait ends. To give it longer',
          command: shell`keep ${instanceId ?? ''} --for 30m --reason "..."`,
        }
      : SEE_WAIT;
  return { ...step, option: overriding };
};

/** Whatever the problem is, a step that only reads also offers the command that a spent limit waits for. */
export const withLimitOverride = (situation: Situation, step: Step | null): Step | null => {
  const { override, instanceId = null } = lastingBlocksOf(situation).find((block) => ruleOf(block).isLimit) ?? {};
  if (step === null || step.option !== undefined || override === undefined || /--reason|--dry-run/.test(step.command))
    return step;
  const text = 'overrule the rate limit that Quorate waits for. The command shows what that costs, and asks you first';
  return { ...step, option: { text, command: overrideCommand(override.name, instanceId) } };
};

const memberStepOf = (situation: Situation, instanceId: string): Step => {
  if (lastingBlocksOf(situation).length > 0 && situation.summary.mode === 'act') return blockStepOf(situation);
  const eviction = situation.state.evictions.find(isSame({ instanceId }));
  if (eviction === undefined)
    return {
      text: 'check the member. If it stays unhealthy and is not evicted, preview its eviction',
      command: shell`evict ${instanceId} --dry-run`,
    };
  return hasHadItsTime(eviction, situation.nowMs)
    ? check("the eviction has not helped yet: check the member's host and its SSM agent, and end its process by hand")
    : { text: 'let the eviction finish, and follow it', command: 'status' };
};

/** An eviction is timed from its first step, because a pause or a block may have held it back before that. */
const hasHadItsTime = ({ rungs }: Eviction, nowMs: number): boolean =>
  rungs.some(({ outcome, startedAtMs }) => outcome === 'failed' || nowMs - startedAtMs >= ALERT_TIMES.killWaitMs);

/** The title leads with the claim about requests only if it is confirmed. */
const outageTitleOf = ({ summary }: Situation, otherwise: Subject): Subject => {
  const { state, signs: [sign] = [] } = usersClaimOf(summary);
  if (sign === undefined) return state === 'failed' ? 'checks failed recently' : otherwise;
  return signTitleOf(sign, state === 'failing');
};

export const signTitleOf = (sign: Parameters<typeof describeSign>[0], isConfirmed: boolean): Subject => {
  if (sign.kind === 'down') return subjectFromData(describeSign(sign));
  if (!isConfirmed) return `${describeObservation(sign)}, according to one source`;
  return ['application', 'apart'].includes(sign.kind)
    ? subjectFromData(describeObservation(sign))
    : `requests are failing: ${describeObservation(sign)}`;
};

export const OUTAGES = {
  'quorum-lost': (situation) => ({
    ...withoutQuorum(situation),
    step: quorumStepOf(situation),
    isManual: situation.summary.failover === 'tell',
  }),
  'split-brain': (situation) => ({
    why: withoutQuorum(situation).why ?? [],
    title: 'split-brain: no side has quorum',
    risk: 'each side serves its own copy of the data, so sessions differ between requests',
    step: check('restore the network between the members. Do not restart members: that discards their data'),
    isManual: true,
  }),
  'stalled-cluster': (situation) => ({
    title: 'quorum lost: the cluster is stalled',
    why: ['the members respond but are waiting, in a deadlock or for a shared dependency', ...diagnosesOf(situation)],
    risk: 'the members still hold their data, which a restart would discard',
    step: check('check what the members share, such as a database behind a MapStore. Do not restart members'),
    isManual: true,
  }),
  'dropped-members': (situation) => ({
    ...withoutQuorum(situation),
    idle: 'waiting for the dropped members to rejoin',
    step: check("check the missing members' hosts. Leave the healthy members alone, and watch their heap"),
  }),
  'majority-is-restarted': (situation) => ({
    ...withoutQuorum(situation),
    step: {
      text: 'leave the healthy members alone: they hold the only copy until the others have rejoined',
      command: 'status',
    },
  }),
  'unhealthy-member': (situation, { victims = [] }) => ({
    title: outageTitleOf(situation, `${listMembers(victims)} ${victims.length > 1 ? 'are' : 'is'} unhealthy`),
    unhealthy: victims,
    why: diagnosesOf(situation, victims),
    step: memberStepOf(situation, victims[0] ?? ''),
  }),
  'degraded-member': (situation, { topic }) => {
    const { state, summary } = situation;
    const isBlocked = topic === 'held';
    const member = isBlocked ? summary.degraded?.[0] : (culpritOf(situation) ?? stallingMembersOf(situation)[0]);
    const { instanceId = '', symptom = '', because = '' } = member ?? {};
    const { degrading = [], members = [] } = summary;
    const others = members.filter((each) => !degrading.some(isSame(each))).map((each) => each.instanceId);
    const block = mainBlock(lastingBlocksOf(situation), state);
    const hasOwnStep = (block?.code ?? block?.override) !== undefined;
    const cause = causeStepOf(degrading.find(isSame({ instanceId })) ?? { symptom });
    const mayRestart = isBlocked && symptom === 'application' && restartsInProgress(state).length === 0;
    const isFailing = topic === 'users' && usersClaimOf(summary).state === 'failing';
    return {
      title: subjectFromData(`${instanceId} ${because}${isFailing ? ': requests are failing' : ''}`),
      why: [
        ...(symptom === 'application' ? checkStatusOf(situation) : []),
        ...degrading.map((each) => `${each.instanceId} ${describeBudget(each)}`),
        ...diagnosesOf(situation, others),
      ],
      idle: 'remedies a degraded member only while its peers are healthy, and policy.failureBudget is on',
      step: hasOwnStep ? blockStepOf(situation) : { ...cause, ...(mayRestart && restartOptionOf(situation)) },
      isManual: isBlocked,
    };
  },
  'requests-are-failing': (situation, { victims = [], topic }) => {
    const { state, summary, group, nowMs } = situation;
    // A member that is degraded by its application check does not explain why that check fails.
    const unhealthy = (summary.members ?? [])
      .map(({ instanceId }) => instanceId)
      .filter(
        (id) =>
          degradationOf(group.nodes[id] ?? {}, nowMs)?.symptom !== 'application' ||
          group.nodes[id]?.failingSinceMs !== null,
      );
    const causes = [describeUnserved(summary) ?? [], diagnosesOf(situation, unhealthy)].flat();
    // Between two pauses of a member, every member is healthy too.
    const isOnlyApplication = (summary.outage?.signs ?? []).every(({ kind }) => kind === 'application');
    const isApplication =
      topic !== 'users' || (causes.length === 0 && summary.isIncomplete !== true && isOnlyApplication);
    const title = outageTitleOf(
      situation,
      victims.length > 0 ? `the application fails on ${listMembers(victims)}` : 'checks have failed',
    );
    if (!isApplication) {
      const { state: claim, signs = [] } = usersClaimOf(summary);
      const isOnlyBy = claim === 'unconfirmed' && signs[0]?.onlyBy !== NO_TARGET_HEALTH;
      const isWaiting = summary.outage?.signs?.every(({ kind }) => kind === 'terminated') === true;
      const isPausing =
        isFlapping(summary.outage) && summary.outage?.signs?.every(({ kind }) => kind === 'silent') === true;
      const seeMembers = isPausing ? causeStepOf({ symptom: 'silence' }) : SEE_MEMBERS;
      const step = isOnlyBy ? COMPARE_PROBERS : summary.unserved ? SEE_OWNERS : isWaiting ? AWAIT_DROP : seeMembers;
      return {
        title,
        why: (causes.length > 0 ? causes : [summary.because ?? '']).toSpliced(1, 0, ...checkStatusOf(situation)),
        step,
        isManual: summary.unserved !== undefined,
      };
    }
    if (isCapacityShort(situation)) return { ...APPLICATIONS['capacity-is-short'](), title };
    const outsiders = describeOutsiders(state);
    const step =
      outsiders.length > 0 ? check('check the members outside the group, then the application') : SEE_APPLICATION;
    const mayTry = summary.mayTryRestart === true;
    const isManual = topic !== 'users' || summary.outage?.notifyAtMs !== undefined;
    return {
      title,
      why: [['every member answers its probes now', ...checkStatusOf(situation)].join(', but '), ...outsiders],
      idle: mayTry
        ? 'restarts one member if this lasts, and others only if that helps'
        : 'is watching the application checks',
      step: mayTry || restartsInProgress(state).length > 0 ? step : { ...step, ...restartOptionOf(situation) },
      isManual,
    };
  },
  'targets-unreachable': ({ summary }) => ({
    title: 'the load balancer reaches no target',
    why: [`the probers find ${summary.because}`],
    idle: NOTHING_TO_REMEDY,
    step: check(
      "undo the last change to the security groups or network ACLs between the load balancer and the application's port",
    ),
    isManual: true,
  }),
  'load-balancer-errors': ({ summary }) => ({
    title: 'the load balancer reports errors',
    why: [`${summary.because}, and no probe explains the errors`],
    idle: NOTHING_TO_REMEDY,
    step: SEE_APPLICATION,
    isManual: true,
  }),
  'health-checks-resumed': (situation) => {
    const { scaling } = situation.summary;
    const where = scaling && shell`--auto-scaling-group-name ${scaling.group} --region ${scaling.region}`;
    const suspend = 'autoscaling suspend-processes --scaling-processes HealthCheck ReplaceUnhealthy';
    return {
      title: 'resumed Auto Scaling health checks',
      why: ['checks keep failing on several members, and Quorate has no remedy left', ...diagnosesOf(situation)],
      risk: 'Auto Scaling will now replace every unhealthy target, with its sessions',
      step: {
        ...check('suspend the health checks if these members hold data that you need'),
        ...(where && { aws: awsCommand(suspend, where) }),
      },
    };
  },
  'network-cut': (situation) => ({
    title: 'the network between members is cut',
    why: diagnosesOf(situation),
    idle: 'acts only on a single cut link that lasts, among three or more members',
    step: NETWORK_STEP,
    isManual: true,
  }),
  'no-listener': ({ state, summary }) => {
    const routedTo = impactOf(summary, 'unrouted')?.routedTo;
    return {
      title: 'no listener forwards to the active group',
      why: [
        routedTo === undefined
          ? 'the load balancer reports every target of the group as unused: a deployment or Terraform may have changed the listener'
          : `the listener forwards to the ${routedTo} group, but ${state.active} is active: Terraform may have reverted a failover`,
      ],
      idle: 'does not change the listener',
      step: check(`point the listener at the ${state.active} group, or name the group that serves in the fleets file`),
      isManual: true,
    };
  },
  'no-targets': ({ summary }) => ({
    title: 'no member is registered in the load balancer',
    why: [
      impactOf(summary, 'unrouted')?.cause === 'detached'
        ? 'the Auto Scaling group no longer has a target group: Terraform or a deployment may have detached it'
        : 'every instance was deregistered: Terraform or a deployment may be detaching the target group',
    ],
    idle: 'registers only the members that it has deregistered itself',
    step: check(
      'attach the target group to the Auto Scaling group again, or register its instances. Do not replace members',
    ),
    isManual: true,
  }),
  'blocked-actions': (situation, { victims = [], level }) => {
    const failing = victims.length > 0 ? victims : failingMembersOf(situation);
    const block = mainBlock(lastingBlocksOf(situation), situation.state);
    const cause =
      situation.pause === null
        ? `: ${block?.code === 'kept' ? 'it is kept' : ruleOf(block ?? { rail: '' }).name}`
        : ' by a pause';
    return {
      title: `${failing.length === 0 ? 'action' : `action on ${listMembers(failing)}`} blocked${cause}`,
      why: diagnosesOf(situation, failing),
      step: blockStepOf(situation),
      isManual: level !== 'quiet' || (block?.code !== 'syncing' && (block?.override ?? block?.code) !== undefined),
    };
  },
  'rate-limit-is-spent': (situation) => {
    const { reason = '', untilMs } = spentLimitOf(situation) ?? {};
    return {
      title: 'the rate limit is spent',
      why: [
        `${reason}. For ${span((untilMs ?? 0) - situation.nowMs)}, a member that fails pages you and is not evicted. Your commands are not limited`,
      ],
      idle: 'evicts a member only on your command',
      step: { text: 'find out why members keep failing', command: 'history' },
      isManual: true,
    };
  },
  blind: ({ summary }) => ({
    title: 'Quorate cannot see the cluster',
    why: [summary.because ?? ''],
    idle: 'takes no action until it can see the cluster again',
    step: {
      text: "call the application from outside. Then let doctor check the probers' path, and print any missing security group rule",
      command: 'doctor',
    },
    isManual: true,
  }),
} as const satisfies Record<string, Row>;
