/**
 * Schemas for the `detail` of each event on the bus. `docs/events/` has them as JSON Schema. Fields are only ever
 * added, and a change of meaning requires a new detail type.
 */
import * as v from 'valibot';
import type { Action } from '../../core/model/actions.ts';
import { FAILOVER_PHASES } from '../../core/model/stored/failover.ts';
import { CLUSTER_CONDITIONS, NODE_CONDITIONS, namesOf } from '../../core/model/stored/group.ts';

const ACTION_KINDS: readonly Action['kind'][] = [
  'deregister',
  'register',
  'kill',
  'fence',
  'lift',
  'stop',
  'start',
  'quarantine',
  'release',
  'enterStandby',
  'exitStandby',
  'resize',
  'replace',
  'terminate',
];

const FAILOVER_ACTION_KINDS: readonly Action['kind'][] = [
  ...ACTION_KINDS,
  'scale',
  'suspend',
  'unsuspend',
  'markHealthy',
  'preview',
  'endPreview',
  'switch',
  'dismiss',
  'carry',
  'restore',
  'endCarry',
];

const OUTCOMES = ['done', 'failed', 'deferred', 'unknown', 'skipped'] as const;

const described = <T extends v.GenericSchema>(schema: T, text: string) => v.pipe(schema, v.description(text));

const Ms = v.pipe(v.number(), v.description('milliseconds since the epoch, controller clock'));

const commonFields = {
  fleet: described(v.string(), 'name of the fleet'),
  atMs: Ms,
  mode: described(v.picklist(['shadow', 'act']), 'shadow: decided and told, nothing is done'),
};

const eviction = {
  fence: described(v.number(), 'number of the eviction, rising'),
  instanceId: v.string(),
  address: v.string(),
};

const GroupColorSchema = v.picklist(['blue', 'green']);

const failover = {
  fence: described(v.number(), 'number of the failover, rising; shared with evictions'),
  path: described(v.picklist(['move', 'rebuild']), 'move: to the other side; rebuild: in place'),
  from: GroupColorSchema,
  to: described(GroupColorSchema, 'the same as from in a rebuild'),
};

const sessions = described(
  v.nullable(
    v.object({
      moved: v.number(),
      expired: described(v.number(), 'near their end anyway, or over it'),
      unreachable: described(v.number(), 'on partitions without a member that answered'),
      conflicts: described(v.number(), 'changed on the new side meanwhile, and left as they are'),
    }),
  ),
  'null: none were to be carried, or the courier said nothing',
);

const announcement = v.object({
  ...commonFields,
  fence: failover.fence,
  from: described(GroupColorSchema, 'the side that users leave'),
  to: described(GroupColorSchema, 'the side that they are led to'),
  loggedOut: described(
    v.picklist(['nobody', 'some', 'everybody']),
    'of users whose session lives in the cluster; some: users whose sessions could not be read, or who logged in after the restored generation',
  ),
  isUncertain: described(
    v.optional(v.literal(true)),
    'present when Quorate cannot tell who is logged out; loggedOut is then some',
  ),
  sessions,
});

export const EVENT_SCHEMAS = {
  NodeConditionChanged: v.object({
    ...commonFields,
    instanceId: v.string(),
    address: described(v.nullable(v.string()), 'null once the instance has left the group'),
    from: described(v.nullable(v.string()), 'null when the node is new'),
    to: v.picklist(namesOf(NODE_CONDITIONS)),
    because: v.string(),
  }),
  ClusterConditionChanged: v.object({
    ...commonFields,
    from: v.nullable(v.string()),
    to: v.picklist(namesOf(CLUSTER_CONDITIONS)),
    because: v.string(),
    core: described(v.array(v.string()), 'instance ids of the working cluster'),
    seats: described(v.number(), 'size of the quorum base'),
  }),
  ActHeld: v.object({
    ...commonFields,
    rail: described(v.string(), 'the safety rule that blocks the action, see docs/rules.md'),
    instanceId: v.nullable(v.string()),
    reason: v.string(),
    untilMs: described(v.nullable(v.number()), 'null: until something changes'),
  }),
  EvictionStarted: v.object({
    ...commonFields,
    ...eviction,
    condition: v.picklist(namesOf(NODE_CONDITIONS)),
    failingSinceMs: Ms,
    reason: v.string(),
  }),
  EvictionStepped: v.object({
    ...commonFields,
    fence: v.nullable(v.number()),
    instanceId: v.string(),
    address: v.string(),
    act: v.picklist(ACTION_KINDS),
    outcome: described(v.picklist(OUTCOMES), 'deferred: asked again; unknown: the reply was lost, the next look tells'),
    detail: v.string(),
  }),
  MemberEvicted: v.object({
    ...commonFields,
    ...eviction,
    afterMs: described(v.number(), 'from the first failed probe until no core member listed it'),
  }),
  EvictionEnded: v.object({
    ...commonFields,
    ...eviction,
    ended: described(
      v.picklist(['completed', 'stoodDown']),
      'stoodDown: the node was found working before anything was done to it',
    ),
    isRestarted: described(
      v.optional(v.literal(true)),
      'present when the instance stays and its member is started again; if that fails, another eviction follows',
    ),
    tookMs: v.number(),
  }),
  FailoverStarted: v.object({
    ...commonFields,
    ...failover,
    begunBy: described(v.picklist(['loss', 'order']), 'loss: the majority was lost; order: asked for'),
    because: v.string(),
    expected: described(v.string(), 'what is expected to be lost, told before anything is done'),
    size: described(v.number(), 'members that the new cluster shall have'),
  }),
  FailoverStepped: v.object({
    ...commonFields,
    ...failover,
    phase: described(
      v.picklist(FAILOVER_PHASES),
      'with act null: it begins; switch is told before users go to the other side, drain after',
    ),
    act: v.nullable(v.picklist(FAILOVER_ACTION_KINDS)),
    side: described(v.nullable(GroupColorSchema), 'what the act was done to, when it was a side'),
    instanceId: described(v.nullable(v.string()), 'the same, when it was an instance'),
    outcome: v.nullable(v.picklist(OUTCOMES)),
    detail: v.string(),
  }),
  UsersMoving: announcement,
  UsersMoved: announcement,
  UsersFailing: v.object({
    ...commonFields,
    sinceMs: Ms,
    instanceIds: described(
      v.array(v.string()),
      'where the application fails; empty: the load balancer finds no member healthy',
    ),
  }),
  Message: v.object({
    ...commonFields,
    moment: described(
      v.picklist(['begun', 'person', 'reminder', 'over', 'test', 'advice']),
      'person: it needs one; test: asked for by quorate notify --test; advice: the daily audit, a planned restart, a list of actions, or a reminder outside an incident',
    ),
    severity: described(
      v.picklist(['info', 'warning', 'critical']),
      'critical: a person is needed; warning: Quorate deals with it; info: it can wait',
    ),
    incident: described(v.string(), 'the same in all messages about one incident'),
    alert: v.optional(described(v.string(), 'new with each page, and the same in the messages that follow it')),
    subject: described(v.string(), 'one short line'),
    text: described(v.string(), 'lines for people, with line feeds between them'),
    chat: described(v.object({ text: v.string() }), 'the same, as Slack and other chats take it'),
    page: described(
      v.looseObject({ event_action: v.picklist(['trigger', 'resolve']), dedup_key: v.string() }),
      'the same, as PagerDuty takes it (Events API v2)',
    ),
    webhook: v.optional(
      described(v.object({ json: v.looseObject({}), teams: v.looseObject({}) }), 'the same, as deploy.webhook gets it'),
    ),
    briefing: v.optional(
      described(v.looseObject({}), 'the fields of which the text is made, as in quorate status --json'),
    ),
  }),
  AlertResolved: v.object({
    ...commonFields,
    moment: v.picklist(['over']),
    incident: v.string(),
    alert: described(v.string(), 'an earlier alert of the incident than the one in its closing Message'),
    page: described(v.looseObject({}), 'as PagerDuty takes it (Events API v2)'),
    webhook: described(v.object({ json: v.looseObject({}) }), 'as deploy.webhook gets it'),
  }),
  MemoryRunsOut: v.object({
    ...commonFields,
    instanceId: v.string(),
    address: v.string(),
    fullInMs: described(v.number(), 'until its Metaspace, PermGen or heap is full'),
    because: v.string(),
  }),
  FailoverEnded: v.object({
    ...commonFields,
    ...failover,
    ended: described(v.picklist(['completed', 'undone']), 'undone: everything was changed back'),
    because: v.string(),
    tookMs: v.number(),
    sessions,
  }),
} as const;

export type EventName = keyof typeof EVENT_SCHEMAS;
export type EventDetail<Name extends EventName> = v.InferOutput<(typeof EVENT_SCHEMAS)[Name]>;

export type QuorateEvent = {
  [Name in EventName]: { readonly name: Name; readonly detail: EventDetail<Name> };
}[EventName];
