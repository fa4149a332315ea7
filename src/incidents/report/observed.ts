/**
 * Extracts the parts of a recorded observation that a report shows. A part whose shape differs in another version is
 * omitted.
 */
import * as v from 'valibot';
import type { MemoryUse, Moment, ProberView, Timeline } from './model.ts';

const orNull = <Schema extends v.GenericSchema>(schema: Schema) => v.fallback(v.nullable(schema), null);
const orEmpty = <Schema extends v.GenericSchema>(item: Schema) => v.fallback(v.array(item), []);

interface RecordedProbeResponse {
  readonly probe: string;
  readonly answer: string;
}

/**
 * Checks a list of probe responses without a Valibot schema. A schema would copy each response, and ten minutes of
 * recording with 20 members hold 150,000 of them.
 */
const isResponseList = (value: unknown): boolean =>
  Array.isArray(value) &&
  value.every(
    (each: Partial<RecordedProbeResponse> | null) => typeof each?.probe === 'string' && typeof each.answer === 'string',
  );

const RecordedPool = orNull(v.object({ usedBytes: v.number(), maxBytes: v.number() }));
const RecordedFinding = v.object({
  judgement: v.object({ says: v.string(), cause: v.optional(v.string()) }),
  told: v.fallback(v.custom<readonly RecordedProbeResponse[]>(isResponseList), []),
  memory: orNull(v.object({ value: v.object({ metaspace: RecordedPool, heapAfterGc: RecordedPool }) })),
});
const RecordedRound = v.object({
  observer: v.string(),
  failed: v.optional(v.string()),
  findings: v.fallback(v.record(v.string(), orNull(RecordedFinding)), {}),
});
const Instance = v.object({
  instanceId: v.string(),
  ec2State: v.string(),
  lifecycle: v.string(),
  target: v.string(),
  impairments: orEmpty(v.object({ kind: v.string(), code: v.string() })),
});
const group = {
  rounds: orEmpty(RecordedRound),
  inventory: orNull(v.object({ value: v.object({ instances: orEmpty(Instance) }) })),
};
const Observation = v.object({
  ...group,
  commands: orEmpty(v.object({ instanceId: v.string(), detail: v.optional(v.string()) })),
  move: orNull(
    v.object({
      other: orNull(v.object(group)),
      courier: orNull(v.object({ value: v.object({ moved: v.number(), unreachable: v.number() }) })),
    }),
  ),
});

export interface ObservedMember {
  readonly aws: string;
  /** The load balancer has deregistered the instance, or has not started to use it. */
  readonly isOutOfRotation: boolean;
  readonly impairments: readonly string[];
  readonly probers: readonly ProberView[];
  readonly memory: MemoryUse | null;
}

export interface Observed {
  member(instanceId: string, isActive: boolean): ObservedMember;
  readonly replication: Timeline['replication'];
}

const OUT_OF_ROTATION: readonly string[] = ['initial', 'draining', 'unused', 'unregistered'];

/** AWS reports nothing for a target that has finished draining, and for every instance of a fleet without target health. */
const isOutOfRotation = (target: string, instances: readonly v.InferOutput<typeof Instance>[]): boolean =>
  OUT_OF_ROTATION.includes(target) || (target === 'unknown' && instances.some((each) => each.target !== 'unknown'));

export const observedIn = (recorded: object): Observed => {
  const observation = v.parse(Observation, recorded);
  const { move } = observation;
  return {
    replication: move?.courier?.value ?? null,
    member: (instanceId, isActive) => {
      const { rounds = [], inventory } = (isActive ? observation : move?.other) ?? {};
      const instance = inventory?.value.instances.find((each) => each.instanceId === instanceId);
      const pools = rounds.map(({ findings }) => findings[instanceId]?.memory?.value).find(Boolean);
      return {
        aws: instance
          ? `${instance.ec2State}, ${instance.lifecycle}, target ${instance.target}`
          : 'not in the inventory',
        isOutOfRotation: isOutOfRotation(instance?.target ?? '', inventory?.value.instances ?? []),
        impairments: instance?.impairments.map(({ kind, code }) => `${kind}: ${code}`) ?? [],
        probers: rounds.map((round) => viewOf(round, instanceId)),
        memory: pools ? { metaspace: percentOf(pools.metaspace), heap: percentOf(pools.heapAfterGc) } : null,
      };
    },
  };
};

const RecordedSummary = orNull(
  v.object({
    atMs: v.number(),
    outage: orNull(v.object({ failing: v.object({ atMs: v.number(), share: v.number() }) })),
    impacts: orEmpty(v.object({ kind: v.string(), seenAtMs: v.optional(v.number()) })),
  }),
);

const UnreadableGroup = v.object({ isUnreadable: v.literal(true) });
const RecordedGroups = orNull(v.record(v.string(), v.unknown()));

/** What a recorded state says about the tick that wrote it, which is the tick before the one that recorded it. */
export const impactIn = (
  state: Readonly<Record<string, unknown>>,
): Pick<Moment, 'failingShare' | 'impacts' | 'isUnreadable'> => {
  const active = v.parse(RecordedGroups, state['sides'])?.[state['active'] === 'green' ? 'green' : 'blue'];
  const { atMs, outage, impacts = [] } = v.parse(RecordedSummary, state['summary']) ?? {};
  return {
    ...(v.is(UnreadableGroup, active) && { isUnreadable: true }),
    failingShare: outage && outage.failing.atMs === atMs ? outage.failing.share : 0,
    impacts: [...new Set(impacts.filter(({ seenAtMs = atMs }) => seenAtMs === atMs).map(({ kind }) => kind))],
  };
};

const percentOf = (pool: v.InferOutput<typeof RecordedPool>): number | null =>
  pool !== null && pool.maxBytes > 0 ? Math.round((100 * pool.usedBytes) / pool.maxBytes) : null;

const VERDICTS = new Map([
  ['works', 'healthy'],
  ['fails', 'unhealthy'],
  ['unreached', 'not reached'],
]);

const viewOf = (round: v.InferOutput<typeof RecordedRound>, instanceId: string): ProberView => {
  const { observer: prober, failed, findings } = round;
  const finding = Object.hasOwn(findings, instanceId) ? findings[instanceId] : null;
  if (!finding) return { prober, verdict: 'no result', answers: failed ?? 'not probed' };
  const { says, cause } = finding.judgement;
  return {
    prober,
    verdict: [VERDICTS.get(says) ?? says, ...(cause === undefined ? [] : [cause])].join(': '),
    answers: finding.told.map(({ probe, answer }) => `${probe}: ${withoutVolatileDetails(answer)}`).join(' · '),
  };
};

/**
 * Removes the parts of a healthy probe response that change on every tick: a latency under 100 ms, and the number of
 * the data partition that the canary probe read. Consecutive ticks then have equal text, and merge into one timeline
 * entry.
 */
const withoutVolatileDetails = (answer: string): string =>
  answer.replace(/ in \d{1,2} ms$/, '').replace(/^partition \d+$/, 'answers');
