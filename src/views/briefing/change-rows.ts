/** The rows of the table (sections.ts) for what AWS, Quorate and operators change, and what that costs. */

import { failoverFailureOf } from '../../core/alerting/incident.ts';
import type { Situation } from '../../core/alerting/problem.ts';
import { progressOf } from '../../core/alerting/progress.ts';
import { dataAccountOf } from '../../core/data/account.ts';
import { lostPercent } from '../../core/data/loss.ts';
import { describeBackups } from '../../core/model/backup-count.ts';
import { isSame } from '../../core/model/observed/identity.ts';
import { isHolding } from '../../core/model/stored/departures.ts';
import { seconds } from '../../core/seconds.ts';
import { awsCommand, shell } from '../../core/shell.ts';
import { listMembers } from '../../text/affected-members.ts';
import { currentDataClaimOf, dataHeadline } from '../../text/claims.ts';
import { retainedSentences } from '../../text/old-group.ts';
import { describeProblem, refreshCommands } from '../../text/operations.ts';
import { isAccepted } from './accepted.ts';
import { describeProgress } from './activity.ts';
import { diagnosesOf, launchFailureOf } from './reasons.ts';
import type { Row, Wording } from './row.ts';
import { check, type Step } from './row.ts';

export const RETIRE: Step = {
  text: 'when you no longer need its data, terminate the old group',
  command: 'retire --reason "..."',
};

const SWITCH_OVER: Step = {
  text: 'switch over to the standby group now, or these users will have to log in again',
  command: 'failover --planned --reason "..."',
};
const STOP_GRACEFULLY = check('stop these members gracefully if you can, or their users will have to log in again');

const riskOf = (percent: number): string =>
  `${percent === 100 ? 'all' : `about ${percent} %`} of the sessions go with them, unless they shut down gracefully`;

/** A stack's rolling update terminates instances by API calls, which Auto Scaling records as a user's request. */
const actorOf = ({ summary: { scaling } }: Situation): string => {
  const { terminationCause, stack } = scaling ?? {};
  if (terminationCause === undefined) return '';
  const isByStack = stack !== undefined && terminationCause.includes('user request');
  return ` in response to ${terminationCause}${isByStack ? `, as in a rolling update of the stack ${stack}` : ''}`;
};

const leaving = (situation: Situation, problem: string, step: Step): Wording => {
  const { leavers = [], members = 0, percent = 0 } = situation.summary.departures ?? {};
  return {
    title: `AWS is taking ${leavers.length} of ${members} members away`,
    why: [`${listMembers(leavers)} will be terminated${actorOf(situation)}`, describeProblem({ problem })],
    risk: riskOf(percent),
    riskPercent: percent,
    idle: 'cannot hand their data over',
    step,
  };
};

const REMINDERS: Readonly<Record<string, (situation: Situation) => Wording>> = {
  paused: ({ pause, nowMs }) => ({
    title: 'Quorate is still paused',
    why: [`it was paused ${seconds(nowMs - (pause?.atMs ?? nowMs))} ago, so the fleet is not protected`],
    step: { text: 'resume Quorate when the maintenance is done', command: 'resume' },
  }),
  retained: ({ state: { retained } }) => ({
    title: `the old ${retained?.side} group is still running`,
    why: [
      ...(retained === undefined ? [] : retainedSentences(retained)),
      ...(retained?.processes.length ? [`${retained.processes.join(', ')} stay suspended there`] : []),
    ],
    step: RETIRE,
  }),
  suspended: (situation) => ({
    title: `Auto Scaling health checks are ${isOverdue(situation, 'suspended') ? 'still ' : ''}suspended`,
    why: ['Auto Scaling would terminate members that respond and may hold the only copy of data'],
    step: check('fix or evict the members that Quorate protects'),
  }),
  deployment: ({ state: { following } }) => ({
    title: 'Quorate cannot follow the deployment',
    why: [`${following?.doubt}, so the fleet is not protected`],
    step: { text: 'finish the deployment, or remove the old group', command: 'status' },
  }),
};

export const CHANGES = {
  'members-are-leaving-together': (situation) => {
    const problem = situation.state.handover?.problem ?? 'nobodyStays';
    const text =
      problem === 'nobodyStays'
        ? 'raise the desired capacity now, so that new members can take the data'
        : 'stop the leaving members one at a time, each once backups are in sync';
    return leaving(situation, problem, check(text));
  },
  'members-leave-without-a-backup': (situation) =>
    leaving(situation, 'noBackups', isAccepted(situation.summary, SWITCH_OVER.command) ? SWITCH_OVER : STOP_GRACEFULLY),
  'terminations-outrun-new-members': (situation) => {
    const { departures, scaling } = situation.summary;
    const { leavers = [], members = 0, percent = 0 } = departures ?? {};
    const where = shell`--auto-scaling-group-name ${scaling?.group ?? ''} --region ${scaling?.region ?? ''}`;
    return {
      title: 'instances are terminated faster than new members join',
      why: [
        `Auto Scaling is terminating ${listMembers(leavers)}${actorOf(situation)}`,
        ...launchFailureOf(situation),
        `${members - leavers.length} of ${members} members with data would stay`,
      ],
      risk: percent > 0 ? riskOf(percent) : 'if the terminations continue, no member with sessions is left',
      ...(percent > 0 && { riskPercent: percent }),
      idle: 'cannot stop the terminations',
      step: {
        ...check('stop the terminations, and resume them when the new members have joined'),
        aws: awsCommand('autoscaling suspend-processes --scaling-processes Terminate', where),
      },
    };
  },
  'instance-refresh-halted': (situation, { victims = [], level }) => {
    const { refreshHold } = situation.state;
    const { refresh } = situation.summary;
    const where = refresh ?? refreshHold;
    const [cancel, resume] = where ? refreshCommands(where) : [];
    const isHalted = isHolding(refreshHold) && level === 'page';
    return {
      title: isHalted
        ? 'the instance refresh is halted: its new members do not serve'
        : `new members of the instance refresh do not serve${level === 'page' ? '' : ' yet'}`,
      why: victims.flatMap((instanceId) => {
        const cause = refresh?.awaited.find(isSame({ instanceId }))?.fault?.cause;
        if (cause === undefined) return diagnosesOf(situation, [instanceId]);
        return `${instanceId} has joined, but ${cause === 'traffic' ? 'the load balancer sends it no requests' : 'its application check fails'}`;
      }),
      step: {
        ...check(
          `read the logs of ${listMembers(victims)}. If the release is broken, cancel the refresh, which keeps the old members`,
        ),
        ...(cancel && { aws: cancel }),
        ...(isHalted &&
          resume && {
            option: { ...check('to let it go on, at the risk of an outage and of the sessions'), aws: resume },
          }),
      },
      isManual: true,
    };
  },
  'large-refresh-batches': ({ state, summary: { refresh } }) => {
    const { size = 0, staying = 0 } = refresh?.batch ?? {};
    return {
      title: `the instance refresh can replace ${size} members at once`,
      why: [
        staying === 0
          ? 'its minimum healthy percentage keeps no member in service'
          : `${describeBackups(dataAccountOf(state).backups)}, one batch can hold every copy of a session`,
      ],
      risk:
        staying === 0
          ? 'all can be lost, even with a graceful shutdown'
          : 'some can be lost, unless the members shut down gracefully or one at a time',
      idle: 'cannot make the batches smaller',
      step: {
        ...check('cancel the refresh, and start it again with a minimum and a maximum healthy percentage of 100'),
        ...(refresh && { aws: refreshCommands(refresh)[0] }),
      },
      isManual: true,
    };
  },
  'failover-failed': ({ state: { failover }, summary }) => ({
    title: `the ${failover?.path === 'rebuild' ? 'rebuild' : 'failover'} failed`,
    why: [failoverFailureOf(failover) ?? '', `traffic stays on the ${failover?.from} group: ${summary.because}`],
    step: { text: 'fix the cause, then preview another attempt', command: 'failover --dry-run' },
  }),
  'sessions-lost': (situation) => ({
    title: dataHeadline(currentDataClaimOf(situation)),
    step: {
      text: 'watch for a login storm. Stop any deployment or scale-in that is still running',
      command: 'history',
    },
    isManual: true,
  }),
  'unverified-copy': ({ state: { failover } }) => ({
    title: 'traffic was switched without a verified copy of the sessions',
    why: [failover?.copyProblem ?? ''],
    step: {
      text: `fix that cause, and keep the ${failover?.from} group until you no longer need its sessions`,
      command: 'history',
    },
  }),
  'progress-messages': (situation, { victims = [] }) => {
    const { state, summary } = situation;
    const progress = progressOf(state) ?? summary.would ?? { topic: '', instanceIds: [], because: [] };
    const { holders, backups } = dataAccountOf(state);
    // Hazelcast's default shutdown hook hands nothing over.
    const percent = lostPercent(1, Math.max(1, holders.length), 0);
    const isCostly = progress.topic === 'replacement' && backups.count === 0;
    return {
      title: describeProgress(progress, summary.mode === 'act'),
      why: progress.because.length > 0 ? progress.because : diagnosesOf(situation, victims),
      ...(isCostly && {
        risk: `about ${percent} % of the sessions go with it, unless it shuts down gracefully`,
        riskPercent: percent,
      }),
    };
  },
  reminders: (situation, { topic }) => ({
    ...(REMINDERS[topic]?.(situation) ?? { title: `reminder: ${topic}` as const }),
    // A suspension and a deployment are normal until their reminder is due.
    isManual: topic === 'paused' || topic === 'retained' || isOverdue(situation, topic),
  }),
} as const satisfies Record<string, Row>;

/** The next reminder is over an hour away only once the first has been sent. */
const isOverdue = ({ state, nowMs }: Situation, topic: string): boolean =>
  (state.reminders?.[topic] ?? 0) - nowMs > 3_600_000;
