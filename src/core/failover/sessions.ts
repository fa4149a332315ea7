/**
 * Sessions that go along: what the courier is asked and says, of which only the job that it was given counts, and the vault.
 *
 * The vault: copies of the sessions outside the cluster, for the case that no member can be read. It promises less than a courier:
 * writes since the last generation are lost, and users who logged out since then are logged in again. So it is used only after a total
 * loss, its age is told before it is used, and a generation that is too old is not used.
 */
import {
  type Act,
  type ActOutcome,
  acting,
  type Planned,
  type Situation,
  type Tick,
} from '../acts.ts';
import type { CourierReport, Observation, SideName, Target } from '../observation.ts';
import { seconds } from '../seconds.ts';
import { type Failover, isUnderWay, type State, type VaultMemory } from '../state.ts';

export const reportOf = ({ move }: Observation, { fence }: Failover): CourierReport | null => {
  const report = move?.courier.ok === true ? move.courier.value : null;
  return report?.job === fence ? report : null;
};

/** A courier was ever asked for. */
export const isCarried = ({ changed }: Failover): boolean =>
  changed.some(({ what }) => what === 'courier');

/** The job to undo when users move back; `null`: none. */
export const jobToUndo = ({ changed }: Failover): number | null =>
  changed.find((entry) => entry.what === 'courier')?.job ?? null;

/** Records when the last report came, by our own clock. */
export const withReport = (failover: Failover, observation: Observation): Failover => {
  const report = reportOf(observation, failover);
  return report === null || report.beat === failover.courier?.beat
    ? failover
    : { ...failover, courier: { beat: report.beat, heardAtMs: observation.nowMs } };
};

/** A courier reports once a second. An older report says nothing about now. */
const FRESH_MS = 5_000;
/** A failed courier is not restarted at once: the cause may pass. */
const FAILED_REST_MS = 5_000;

/**
 * The new side is not behind. Partitions that could not be read were tried twice; in a planned move all of them must have been read,
 * because the cluster works.
 */
export const isLevel = (
  { policy, observation }: Pick<Tick, 'policy' | 'observation'>,
  failover: Failover,
): boolean => {
  const report = reportOf(observation, failover);
  return (
    report !== null &&
    report.phase === 'level' &&
    failover.courier !== null &&
    failover.courier.isAwaited !== true &&
    observation.nowMs - failover.courier.heardAtMs <= FRESH_MS &&
    report.lagMs !== null &&
    report.lagMs < policy.lagMaxMs &&
    (report.unreachable === 0 || (report.passes >= 2 && !failover.isPlanned))
  );
};

/** The courier read every partition of the old group, had caught up, and ended when it was told to. */
export const isCopyVerified = (
  { policy, observation }: Pick<Situation, 'policy' | 'observation'>,
  failover: Failover,
): boolean => {
  const report = reportOf(observation, failover);
  return (
    report?.phase === 'ended' &&
    !isRestoring(failover) &&
    report.passes >= 1 &&
    report.unreachable === 0 &&
    report.lagMs !== null &&
    report.lagMs < policy.lagMaxMs
  );
};

/** No courier is at work: none was started, or it stopped reporting, or it failed a while ago. A courier whose job has ended is done. */
const isSilent = ({ policy, observation }: Tick, failover: Failover): boolean => {
  const silentMs =
    failover.courier === null ? Infinity : observation.nowMs - failover.courier.heardAtMs;
  const phase = reportOf(observation, failover)?.phase;
  if (phase === 'ended') return false;
  return silentMs >= (phase === 'failed' ? FAILED_REST_MS : policy.courierSilenceMs);
};

/** With the record that a courier is asked for in this tick. */
export const withCourierAsked = (
  { observation }: Pick<Tick, 'observation'>,
  failover: Failover,
  more: { readonly isRestoring?: true } = {},
): Failover => ({
  ...failover,
  changed: isCarried(failover)
    ? failover.changed
    : [...failover.changed, { what: 'courier', job: failover.fence, ...more }],
  courier: {
    beat: reportOf(observation, failover)?.beat ?? -1,
    heardAtMs: observation.nowMs,
    isAwaited: true,
  },
});

/** The entries come from the vault. */
export const isRestoring = ({ changed }: Failover): boolean =>
  changed.some((entry) => entry.what === 'courier' && entry.isRestoring === true);

/**
 * Starts a courier when none is at work. It continues where the last one stopped.
 *
 * @param isFromVault because no member of the other side can be read
 */
export const withCourier = (
  tick: Tick,
  before: Failover,
  isFromVault: boolean = isRestoring(before),
): [tick: Tick, failover: Failover, acts: readonly Act[]] => {
  const [from, to] = [membersOf(tick.state, before.from), membersOf(tick.state, before.to)];
  if (!isSilent(tick, before) || to.length === 0) return [tick, before, []];
  const { to: side, fence: job, undoes } = before;
  if (isFromVault) {
    const asked = withCourierAsked(tick, before, { isRestoring: true });
    return [tick, asked, [{ kind: 'restore', side, job, to }]];
  }
  if (from.length === 0) return [tick, before, []];
  const act = { kind: 'carry', side, job, from, to, undoes } as const;
  return [tick, withCourierAsked(tick, before), [act]];
};

/** Records what a call about the courier answered. */
export const withCourierOutcome = (failover: Failover, { kind, outcome }: ActOutcome): Failover => {
  const { changed, courier } = failover;
  const isRefused = outcome !== 'done' && outcome !== 'unknown';
  // No courier was started: the next tick starts one at once.
  if ((kind === 'carry' || kind === 'restore') && isRefused && courier !== null) {
    return { ...failover, courier: { ...courier, heardAtMs: 0 } };
  }
  if (kind !== 'endCarry' || outcome !== 'done') return failover;
  // The courier's row says that the job has ended, so no courier begins it any more.
  const told = changed.map((entry) =>
    entry.what === 'courier' ? { ...entry, isToldToEnd: true as const } : entry,
  );
  return { ...failover, changed: told };
};

/** The healthy members of a side, and its stalled ones: some of their partitions may still answer. */
const membersOf = ({ sides }: State, side: SideName): readonly Target[] => {
  const { core, nodes } = sides[side];
  const stalled = Object.keys(nodes).filter((id) => nodes[id]?.condition === 'Stuck');
  return [...new Set([...core, ...stalled])].flatMap((instanceId) => {
    const address = nodes[instanceId]?.address;
    return address === undefined ? [] : [{ instanceId, address }];
  });
};

/** Takes over the vault's report; an unreadable one changes nothing. `null`: the fleet has no vault. */
export const withVaultReport = (
  before: VaultMemory | null,
  { vault }: Observation,
): VaultMemory | null => {
  if (vault === null) return null;
  if (!vault.ok) return before;
  return { askedAtMs: before?.askedAtMs ?? 0, word: vault.value };
};

/** `null`: there is no generation, as far as is known. */
export const vaultAgeMs = (vault: VaultMemory | null, nowMs: number): number | null => {
  const takenAtMs = vault?.word?.takenAtMs ?? null;
  return takenAtMs === null ? null : Math.max(0, nowMs - takenAtMs);
};

export const EVERY_SESSION = 'every session: no member that holds one is left';

/** What is expected to be lost when no member is left, and what the vault brings back that should not be. */
export const totalLoss = ({ policy: { vault }, state, observation }: Situation): string => {
  if (vault === null) return EVERY_SESSION;
  const ageMs = vaultAgeMs(state.vault, observation.nowMs);
  if (ageMs === null) return `${EVERY_SESSION}, and there is no snapshot`;
  const age = `the latest snapshot is ${seconds(ageMs)} old`;
  return ageMs > vault.maxAgeMs
    ? `${EVERY_SESSION}, and ${age}: more than the ${seconds(vault.maxAgeMs)} limit for a restore`
    : `writes since the latest snapshot, which is ${seconds(ageMs)} old; users who logged out since then are logged in again`;
};

/** Pause between two requests. A generation that takes longer refuses a second one by itself. */
const AGAIN_MS = 60_000;

/**
 * A generation of the vault is taken from a cluster that is whole, in mode `act`, instead of a plan to watch. Every other plan stays as
 * it is.
 */
export const planGeneration = (tick: Tick, planned: Planned): Planned => {
  const { policy, cluster, observation } = tick;
  const { nowMs } = observation;
  const { state, plan } = planned;
  const isIdle = plan.kind === 'watch' && !isUnderWay(state);
  const isWhole = cluster.condition === 'Quorate';
  if (!isIdle || !isWhole || !isDue(policy.vault, state, nowMs)) return planned;
  const nodes = membersOf(state, state.active);
  const { holds } = tick;
  if (nodes.length === 0 || holds.length > 0) return planned;
  const next = { ...state, vault: { word: state.vault?.word ?? null, askedAtMs: nowMs } };
  const act = { kind: 'keep', side: state.active, nodes } as const;
  return acting(plan, next, [act], 'a session snapshot is due');
};

const isDue = (vault: Tick['policy']['vault'], state: State, nowMs: number): boolean => {
  if (vault === null) return false;
  const ageMs = vaultAgeMs(state.vault, nowMs);
  const restMs = Math.min(vault.everyMs, AGAIN_MS);
  return (
    (ageMs === null || ageMs >= vault.everyMs) && nowMs - (state.vault?.askedAtMs ?? 0) >= restMs
  );
};
