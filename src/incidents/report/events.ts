/** The events of one tick: what changed since the previous tick, and what Quorate did. */
import * as v from 'valibot';
import { describeBlock, ruleName } from '../../core/safety/names.ts';
import type { RecordedBlock, RecordedTick, RecordedVerdict } from '../recording/format.ts';
import type { TimelineEvent } from './model.ts';
import { sentence } from './units.ts';

/**
 * The event name for a request that the host kill the member only if it stays unresponsive. A `kill` event follows only
 * once the host confirms that it killed the member.
 */
export const KILL_IF_SILENT = 'killIfSilent';

/** The display text of each kind of action. A kind that is missing here is shown by its name. */
const ACTIONS = new Map([
  ['deregister', 'Deregister from the load balancer'],
  ['register', 'Register with the load balancer'],
  ['kill', 'Kill the member process'],
  [KILL_IF_SILENT, 'Ask the host to kill the member if it stays silent'],
  ['quarantine', 'Quarantine the member on its host'],
  ['release', 'Release the member from its quarantine'],
  ['start', 'Start the member on its host'],
  ['fence', 'Fence the member on its peers'],
  ['lift', 'Lift the fence'],
  ['stop', 'Stop the member gracefully'],
  ['enterStandby', 'Move the instance to standby'],
  ['exitStandby', 'Return the instance from standby'],
  ['resize', 'Restore the desired capacity'],
  ['replace', 'Replace the instance'],
  ['terminate', 'Force-terminate the instance'],
  ['scale', 'Scale the group'],
  ['suspend', 'Suspend Auto Scaling processes'],
  ['unsuspend', 'Resume Auto Scaling processes'],
  ['markHealthy', 'Mark the instance healthy'],
  ['preview', 'Route test requests to the standby group'],
  ['endPreview', 'Remove the test route'],
  ['switch', 'Switch traffic'],
  ['carry', 'Start session replication'],
  ['endCarry', 'Stop session replication'],
  ['dismiss', 'Terminate a standby instance'],
  ['restore', 'Restore the session snapshot'],
  ['keep', 'Take a session snapshot'],
  ['ask', 'Query the host'],
]);

const NOTIFICATIONS = new Map([
  ['begun', 'Sent a notification.'],
  ['person', 'Sent a page.'],
  ['reminder', 'Sent a reminder.'],
  ['advice', 'Sent an informational message.'],
  ['over', 'Sent the closing notification.'],
]);

export const eventsOf = (tick: RecordedTick, previous: RecordedVerdict | null): readonly TimelineEvent[] => {
  const { atMs, verdict } = tick;
  const { cluster, label = cluster, because, failoverPhase, notification } = verdict;
  const events: TimelineEvent[] = memberEvents(tick, previous);
  const add = (type: TimelineEvent['type'], name: string, text: string): void => {
    events.push({ atMs, type, name, instanceId: null, text });
  };
  if (cluster !== (previous?.cluster ?? 'Quorate')) {
    // `Quorate` with the label `Degraded` is a recovery after which something else still fails.
    const state = cluster === 'Quorate' && label === 'Degraded' ? 'complete' : label;
    add('cluster', cluster, sentence(`Cluster is ${state}: ${because}`));
  }
  if (failoverPhase !== previous?.failoverPhase) {
    const verb = previous?.failoverPhase === undefined ? 'begins with' : 'enters';
    const text = failoverPhase ? `Failover ${verb} phase ${failoverPhase}.` : 'Failover has ended.';
    add('failover', failoverPhase ?? 'ended', text);
  }
  for (const block of verdict.blocks) {
    const isKnown = previous?.blocks.some((each) => isSameBlock(each, block)) ?? false;
    if (!isKnown) events.push(blockEvent(atMs, block));
  }
  if (notification !== undefined) {
    const { moment } = notification;
    add('notification', moment, NOTIFICATIONS.get(moment) ?? `Sent a notification (${moment}).`);
  }
  return [...events, ...witnessEvents(tick), ...outcomeEvents(tick)];
};

/**
 * Whether an event says that a safety rule blocked an action. An action that was cancelled because another invocation
 * took over the lease is excluded: the next tick repeats it, so it does not explain a delay.
 */
export const isRuleBlock = ({ type, name }: TimelineEvent): boolean => type === 'block' && name !== 'lease';

const isSameBlock = (a: RecordedBlock, b: RecordedBlock): boolean => a.rail === b.rail && a.instanceId === b.instanceId;

const blockEvent = (atMs: number, { instanceId, ...block }: RecordedBlock): TimelineEvent => ({
  atMs,
  type: 'block',
  name: block.rail,
  instanceId,
  text: sentence(`Blocked by ${describeBlock(block)}`),
});

/**
 * The condition that a report shows for a member. The controller calls a member `Healthy` until it has failed probes
 * for longer than the policy tolerates. Reports call it `Suspect` during that time.
 */
export const labelOf = (status: { condition: string; isSuspect: boolean }): string =>
  status.isSuspect && status.condition === 'Healthy' ? 'Suspect' : status.condition;

const memberEvents = ({ atMs, verdict }: RecordedTick, previous: RecordedVerdict | null): TimelineEvent[] => {
  const known = new Map(previous?.members.map((each) => [each.instanceId, labelOf(each)]));
  const changed = verdict.members.filter((member) => labelOf(member) !== (known.get(member.instanceId) ?? 'Healthy'));
  return [...Map.groupBy(changed, labelOf)].flatMap(([name, members]): TimelineEvent[] => {
    const event = { atMs, type: 'member', name } as const;
    return members.length > SEPARATE_EVENTS_MAX
      ? [{ ...event, instanceId: null, text: `${members.length} members are ${name}.` }]
      : members.map(({ instanceId, because }) => {
          return { ...event, instanceId, text: sentence(`${name}: ${because}`) };
        });
  });
};

/**
 * If more than this many members change to the same condition in one tick, they share one event. The timeline chart
 * still shows each member in its own row.
 */
const SEPARATE_EVENTS_MAX = 3;

const outcomeEvents = ({ atMs, plan, outcome }: RecordedTick): readonly TimelineEvent[] => {
  // Ticks that planned no action are skipped. Such a tick can still have an outcome, if another invocation took over
  // the lease during it.
  if (outcome === null || plan['kind'] !== 'act') return [];
  if (outcome.outcomes === undefined) {
    const { rail = 'final check', reason = outcome.kind } = outcome;
    const text = sentence(`Action cancelled by ${ruleName(rail)}: ${reason}`);
    return [{ atMs, type: 'block', name: rail, instanceId: null, text }];
  }
  const isConditional = [plan['acts']].flat().some((action) => v.is(ConditionalKill, action));
  const acts = [plan['acts']].flat();
  // A quarantine is renewed every minute, which is news only if it fails.
  const news = outcome.outcomes.filter((each, index) => each.outcome === 'failed' || !v.is(Renewal, acts[index]));
  return news.map(({ kind, instanceId, startedAtMs, outcome: result, detail }) => {
    const name = kind === 'kill' && isConditional ? KILL_IF_SILENT : kind;
    const text = sentence(
      `${ACTIONS.get(name) ?? name}: ${result}${detail === '' || detail === result ? '' : ` (${detail})`}`,
    );
    return {
      atMs: Math.max(atMs, startedAtMs),
      type: 'action',
      name,
      instanceId,
      outcome: result,
      text,
    };
  });
};

const Renewal = v.object({ isRenewal: v.literal(true) });
const ConditionalKill = v.object({ kind: v.literal('kill'), ifSilentAtMs: v.number() });
const WitnessedKillRequest = v.object({
  instanceId: v.string(),
  commandId: v.string(),
  isQuarantine: v.optional(v.undefined()),
});
const WitnessedKillResult = v.object({
  commandId: v.string(),
  status: v.picklist(['succeeded', 'failed']),
  detail: v.string(),
});

/** Returns the event for the host's answer to a kill-if-silent request: whether or not the host killed the member. */
const witnessEvents = (tick: RecordedTick): readonly TimelineEvent[] =>
  [tick.state['witnessedKill'], tick.state['majorityKills']].flat().flatMap((request) => answerEvents(tick, request));

const answerEvents = ({ atMs, observation }: RecordedTick, request: unknown): readonly TimelineEvent[] => {
  if (!v.is(WitnessedKillRequest, request)) return [];
  const { instanceId, commandId } = request;
  return [observation['commands']].flat().flatMap((killResult): readonly TimelineEvent[] => {
    if (!v.is(WitnessedKillResult, killResult) || killResult.commandId !== commandId) return [];
    const event = { atMs, type: 'action', instanceId } as const;
    return killResult.status === 'succeeded'
      ? [
          {
            ...event,
            name: 'kill',
            outcome: 'done',
            text: 'The host reports that it killed the silent member.',
          },
        ]
      : [
          {
            ...event,
            name: KILL_IF_SILENT,
            outcome: 'skipped',
            text: sentence(`The host did not confirm a kill: ${killResult.detail}`),
          },
        ];
  });
};
