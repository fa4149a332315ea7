/** What Quorate is doing about a fleet, or why it does nothing. */

import { mainBlock } from '../../core/alerting/blocks.ts';
import { stallingMembersOf } from '../../core/alerting/culprit.ts';
import { impactOf } from '../../core/alerting/impact.ts';
import type { Situation } from '../../core/alerting/problem.ts';
import type { Reprieve } from '../../core/alerting/suspects.ts';
import { awaitedIdleMembers, type IdleMember, idleMembers } from '../../core/diagnosis/no-traffic.ts';
import { forecastOf, isForecast } from '../../core/failover/forecast.ts';
import { isSame } from '../../core/model/observed/identity.ts';
import { unfinishedRestarts } from '../../core/model/restarts.ts';
import { actionOfStep } from '../../core/model/stored/eviction.ts';
import type { Progress } from '../../core/model/stored/history.ts';
import { stallsPeers } from '../../core/model/symptoms.ts';
import { awaitsTermination, operationsOf } from '../../core/operations.ts';
import { isPartialMasterFence } from '../../core/remediation/operations/fence.ts';
import { ruleName, ruleOf, willPass } from '../../core/safety/names.ts';
import { seconds } from '../../core/seconds.ts';
import { listMembers } from '../../text/affected-members.ts';
import { describeRemedy } from '../../text/degrading.ts';
import { deregisteredMembersOf } from '../../text/deregistered.ts';
import { describeOperation } from '../../text/operations.ts';
import type { Subject } from '../../text/subjects.ts';

export interface Activity {
  /** `acting`: an action is under way that ends the fault. */
  readonly kind: 'acting' | 'waiting' | 'blocked' | 'paused' | 'idle';
  readonly text: string;
  /** The eviction that the text announces. */
  readonly evicts?: { readonly instanceId: string; readonly inMs: number };
  /** The session loss that the text forecasts, in percent. */
  readonly forecastPercent?: number;
}

const acting = (text: string): Activity => ({ kind: 'acting', text });
const waiting = (text: string): Activity => ({ kind: 'waiting', text });

/** @param idle why Quorate does nothing about the problem, if it has nothing else to do */
export const activityOf = (situation: Situation, idle?: string): Activity =>
  withheld(situation) ??
  failingOver(situation) ??
  removing(situation) ??
  blocked(situation) ??
  awaitingHost(situation) ??
  awaitingBudget(situation) ??
  tolerating(situation) ??
  finishing(situation) ??
  (idle === undefined ? awaiting(situation) : { kind: 'idle', text: idle });

const figureOf = ({ expectedPercent }: Pick<Progress, 'expectedPercent'>): Pick<Activity, 'forecastPercent'> =>
  expectedPercent === undefined ? {} : { forecastPercent: expectedPercent };

/** The operation as a phrase: "evicting i-2" if it is under way, and otherwise "would evict i-2". */
export const describeProgress = ({ topic, instanceIds, path }: Progress, isUnderWay: boolean): Subject => {
  const who = instanceIds.length > 1 ? `${instanceIds.length} members` : instanceIds.join('');
  const phrases: Readonly<Record<string, readonly [Subject, string, string]>> = {
    eviction: ['evicting', 'evict', who],
    restart: ['restarting', 'restart', who],
    replacement: ['replacing', 'replace', `${who} gracefully`],
    failover:
      path === 'rebuild'
        ? ['rebuilding', 'rebuild', 'the cluster in place']
        : ['failing over', 'fail over', 'to the standby group'],
  };
  const [doing = 'remediating', would = topic, what = who] = phrases[topic] ?? [];
  return isUnderWay ? `${doing} ${what}` : `would ${would} ${what}`;
};

/** A pause also halts the operations in progress. */
const withheld = ({ state, pause, summary: { mode, would }, nowMs }: Situation): Activity | null => {
  if (pause !== null && nowMs < (pause.untilMs ?? Infinity)) {
    const half = state.fences.find(isPartialMasterFence);
    const risk = half && `. Only some peers have fenced the master ${half.instanceId}, which can split the cluster`;
    return { kind: 'paused', text: `paused by ${pause.by} (${pause.reason}), so it takes no action${risk ?? ''}` };
  }
  if (mode !== 'shadow' || would === undefined) return null;
  const forecast = would.expected === undefined ? '' : `, with an expected loss: ${would.expected}`;
  return {
    kind: 'paused',
    text: `only monitoring (shadow mode); in act mode it ${describeProgress(would, false)}${forecast}`,
    ...figureOf(would),
  };
};

const failingOver = (situation: Situation): Activity | null => {
  const { state, summary } = situation;
  const { failover } = state;
  if (failover === null || summary.holds?.some(({ override }) => override?.name === 'abort') === true) return null;
  const doing = describeOperation({ kind: 'failover', record: failover });
  if (!isForecast(state, failover)) return acting(doing);
  const forecast = forecastOf(failover);
  return { ...acting(`${doing}; expected loss: ${forecast.expected}`), ...figureOf(forecast) };
};

/** An eviction or restart that makes progress. Requests wait for a member that is still in the cluster, so that comes first. */
const removing = ({ state, summary, nowMs }: Situation): Activity | null => {
  const { holds = [], kept = [], restarting } = summary;
  const evictions = state.evictions.filter((each) => each.evictedAtMs === null && !kept.some(isSame(each)));
  const last = evictions.at(-1);
  const isHeld = holds.some(
    (block) =>
      ruleOf(block).protectsData ??
      (!ruleOf(block).isRetry && evictions.some(({ instanceId }) => [instanceId, null].includes(block.instanceId))),
  );
  if (last !== undefined && !isHeld) {
    const failed = last.rungs.filter(({ outcome }) => outcome === 'failed');
    const steps = [...new Set(failed.map(actionOfStep))].join(', ');
    const retry = holds.find((block) => ruleOf(block).isRetry);
    const then = restarting === undefined ? 'replacing the instance' : 'restarting it on its host';
    const how = failed[0]
      ? `; failed steps: ${steps}${failed[0].detail && ` (${failed[0].detail})`}`
      : `, then ${then}`;
    return acting(
      `evicting ${listMembers(evictions.map(({ instanceId }) => instanceId))}${how}${retry ? `; ${causeOf(retry, nowMs)}` : ''}`,
    );
  }
  const restarts = unfinishedRestarts(state).map(({ instanceId }) => instanceId);
  const isOnlyWaiting = holds.every(
    (block) => ruleOf(block).isGrace ?? (ruleOf(block).isDoubt && block.untilMs !== null),
  );
  // A spare supersedes the restart that has not helped its member.
  if (restarts.every((id) => id === state.retirement?.instanceId) || !isOnlyWaiting) return null;
  const record = unfinishedRestarts(state).find(({ remedy }) => remedy !== undefined);
  if (record?.remedy === undefined) return waiting(`restarting ${listMembers(restarts)} in place`);
  const endsFault = stallsPeers(record.remedy.symptom) && ['drain', 'stop'].includes(record.phase);
  return (endsFault ? acting : waiting)(describeOperation({ kind: 'restart', record }));
};

type Block = NonNullable<Situation['summary']['holds']>[number];

/** The reason comes first. An operator's own decision needs no rule's name. */
const causeOf = (block: Block, nowMs: number): string => {
  const { rail, reason, untilMs } = block;
  const left =
    untilMs === null || untilMs <= nowMs ? '' : `, for ${seconds(Math.ceil((untilMs - nowMs) / 1_000) * 1_000)} more`;
  return `${reason}${left}${ruleOf(block).isForbidden === 'choice' ? '' : ` [${ruleName(rail)}]`}`;
};

const blocked = ({ state, summary, nowMs }: Situation): Activity | null => {
  const block = mainBlock(summary.holds ?? [], state);
  if (block === undefined || summary.mode === 'shadow') return null;
  const isDecision = block.override?.name === 'failover' && block.untilMs === null;
  const verb = isDecision
    ? 'waiting for your decision'
    : block.untilMs === null && !willPass(block, nowMs)
      ? 'blocked'
      : 'waiting';
  return { kind: 'blocked', text: `${verb}: ${causeOf(block, nowMs)}`, ...figureOf(block) };
};

const awaitingHost = ({ state: { witnessedKill } }: Situation): Activity | null =>
  witnessedKill?.isSecondPause === true && witnessedKill.commandId !== null
    ? waiting(`has told the host to kill ${witnessedKill.instanceId} if this pause is long too, and then restarts it`)
    : null;

const REPRIEVES: Readonly<Record<string, string>> = {
  blocked: 'will not evict @',
  leaving: 'waiting for @ to leave the group',
  futile: 'will not evict @, because the fault follows the data: it has moved there from a member that was killed',
  restart: 'waiting for @ to restart, within its startup grace',
  unreached: 'waiting for a second source on @, which no prober reaches',
  symptoms: 'watching @ until one of its symptoms outlasts its tolerance',
  partial: 'giving @ time to recover, because only some of its partitions are stalled',
} satisfies Record<Reprieve, string>;

const COUNTDOWN_AFTER_MS = 4_000;

/** The countdown is stated only for a single suspect in a cluster that can spare it. */
const tolerating = ({ summary, group, nowMs }: Situation): Activity | null => {
  const [first, ...others] = summary.suspects ?? [];
  if (first === undefined) return null;
  const { instanceId, reprieve, ripeAtMs, block } = first;
  if (block !== undefined && others.length === 0)
    return { kind: 'blocked', text: `will not evict ${instanceId} if it stays unhealthy: ${causeOf(block, nowMs)}` };
  if (reprieve !== undefined && others.length === 0)
    return waiting((REPRIEVES[reprieve] ?? 'watching @').replace('@', instanceId));
  const inMs = Math.max(1, Math.ceil((ripeAtMs - nowMs) / 1_000)) * 1_000;
  // A brief or changing symptom often ends, or starts the tolerance again.
  const [sign, ...more] = summary.signs ?? [];
  const isSteady =
    more.length === 0 &&
    (sign?.kind === 'silent' || sign?.kind === 'stalled') &&
    sign.onlyBy === undefined &&
    nowMs - first.sinceMs >= COUNTDOWN_AFTER_MS;
  const isDue = others.length === 0 && summary.mode === 'act' && isSteady && summary.outage?.isRecurring !== true;
  if (!isDue || group.core.length < Math.max(2, group.seats.length - 1))
    return waiting(`giving ${others.length === 0 ? instanceId : 'the failing members'} time to recover`);
  return {
    ...waiting(`evicting ${instanceId} in ${seconds(inMs)} unless it answers, leaves or a rule blocks that`),
    evicts: { instanceId, inMs },
  };
};

/** The remedy of a degraded member, unless an eviction is counting down or something else comes first. */
const awaitingBudget = (situation: Situation): Activity | null => {
  const { state, summary } = situation;
  const [member] = stallingMembersOf(situation);
  if (member === undefined || !operationsOf(state).every(awaitsTermination) || tolerating(situation)?.evicts)
    return null;
  const remedy = describeRemedy(member, summary);
  return remedy === null ? null : waiting(remedy);
};

/** The operations that go on while requests are served. */
const finishing = ({ state, group }: Situation): Activity | null => {
  const [operation] = operationsOf(state).toSorted(
    (a, b) => Number(a.kind === 'eviction') - Number(b.kind === 'eviction'),
  );
  if (operation === undefined) return null;
  if (operation.kind !== 'eviction')
    return (operation.kind === 'replacement' ? acting : waiting)(describeOperation(operation));
  // Auto Scaling keeps draining the old instance for minutes after the fleet has recovered.
  const isFilled = group.seats.every((slot) => group.nodes[slot.instanceId ?? '']?.condition === 'Healthy');
  if (isFilled && awaitedIdleMembers(state).length > 0) return null;
  const { instanceId } = operation.record;
  return waiting(isFilled ? `has replaced ${instanceId}, which is shutting down` : `replacing ${instanceId}`);
};

const awaiting = ({ state, group, summary, nowMs }: Situation): Activity => {
  const members = Object.values(group.nodes);
  const overdue = summary.mode === 'act' ? impactOf(summary, 'member')?.instanceIds[0] : undefined;
  if (overdue !== undefined) return { kind: 'blocked', text: `checking ${overdue} once more before it acts` };
  const [out] = deregisteredMembersOf(state);
  // A single tick may only show that the load balancer lags behind the probers.
  const idle = idleMembers(state).find(({ sinceMs }) => sinceMs < nowMs);
  const isNew =
    group.seats.length === 0 && members.length > 0 && members.every(({ condition }) => condition === 'Healthy');
  const [text = summary.mode === 'shadow' ? 'only monitoring (shadow mode)' : 'monitoring'] = [
    summary.isScaledToZero === true && 'the group is scaled to 0',

    isNew && 'just started monitoring: try again in a minute',
    group.cluster === 'Unknown' && 'cannot evaluate the cluster',
    (state.following?.doubt ?? null) !== null && 'waiting for a deployment to end',
    out !== undefined &&
      (group.nodes[out.instanceId]?.failingSinceMs === null
        ? `registering ${out.instanceId} again once it is stable`
        : `giving ${out.instanceId} ${seconds(Math.ceil(Math.max(0, out.untilMs - nowMs) / 1_000) * 1_000)} to rejoin the cluster`),
    members.some(({ condition }) => condition === 'Starting') && 'waiting for members to start',
    group.seats.some(({ instanceId }) => instanceId === null) && 'waiting for a new instance',
    idle !== undefined && describeIdleMember(idle),
  ].filter((each) => each !== false);
  return { kind: 'idle', text };
};

/** Why a healthy member gets no traffic. */
export const describeIdleMember = ({ instanceId, cause }: IdleMember): string => {
  const texts: Readonly<Record<string, string>> = {
    'Pending:Wait': 'its launch lifecycle hook has not been completed (Pending:Wait)',
    initial: "it has not passed the load balancer's health check yet",
    unhealthy: "it fails the load balancer's health check",
    unregistered: 'it is not registered in the target group',
  };
  return `${instanceId} gets no traffic: ${texts[cause] ?? `its state is ${cause}`}`;
};
