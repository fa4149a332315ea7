/**
 * Handles pause and resume requests, for callers that are allowed nothing else. This code cannot issue commands: the
 * `pause` Lambda function has IAM permission to write only the pause in a fleet's row, and rejects other requests. When
 * Lambda is down, the CLI runs the same logic directly against the row.
 *
 * Every request is idempotent: a repeated pause is the same pause, and a resume that identifies its pause lifts no
 * other.
 */
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import { StoreUnavailable } from '../controller/errors.ts';
import type { Clock, Row, StateStore } from '../controller/ports.ts';
import type { Pause } from '../core/model/observed/commands.ts';
import type { GroupColor } from '../core/model/observed/identity.ts';
import { isOwnedBy, pauseOf, pausesInForce, withPause } from './pause-list.ts';
import { type ApiRefusal, invalidRequest, refusal, storeRefusal } from './reply.ts';
import { By, FleetName, Reason, RequestId } from './text-fields.ts';

const commonFields = { fleet: FleetName, by: By, requestId: RequestId };
const Ms = v.pipe(v.number(), v.finite());

export const PauseRequest = v.strictObject({
  kind: v.literal('pause'),
  ...commonFields,
  reason: Reason,
  /**
   * When the pause expires, in ms since the epoch. The time is absolute, so that a repeated request does not extend the
   * pause.
   */
  untilMs: v.nullable(Ms),
  /** A CI job sends the request. */
  isCi: v.exactOptional(v.literal(true)),
});

export const ResumeRequest = v.strictObject({
  kind: v.literal('resume'),
  ...commonFields,
  /** Identifies the pause to lift by its request time (`atMs`). If absent, pauses match whatever their time. */
  pausedAtMs: v.optional(Ms),
  /**
   * Lifts only the pause that `by` requested. If several match, none is lifted: a script on a shared machine must not
   * end another caller's pause.
   */
  own: v.exactOptional(v.literal(true)),
  /** Lifts only pauses with this reason. */
  reason: v.exactOptional(Reason),
});

const Request = v.variant('kind', [PauseRequest, ResumeRequest, v.strictObject({ kind: v.literal('fleets') })]);
export type PauseEvent = v.InferOutput<typeof Request>;

/** Unlike `NO_REASON`, this makes a repeated request the same pause. */
const MANUAL_REASON = 'stopped by hand';

/**
 * A pause that a person types in the AWS console or CLI: `{}` pauses every fleet until it is resumed. Unknown fields are
 * rejected, so that no other event pauses anything. An unusable reason never prevents the pause.
 */
const ManualPause = v.pipe(
  v.custom((event) => !Array.isArray(event)),
  v.strictObject({
    kind: v.optional(v.literal('pause')),
    fleet: v.optional(FleetName),
    reason: v.optional(v.fallback(Reason, MANUAL_REASON), MANUAL_REASON),
  }),
);

const MANUAL_USAGE =
  'NOT PAUSED: send {} to pause every fleet; the only optional fields are reason and fleet (its name)';

/** A pause or resume request without its request id. */
export type PauseChangeRequest =
  | Omit<v.InferOutput<typeof PauseRequest>, 'requestId'>
  | Omit<v.InferOutput<typeof ResumeRequest>, 'requestId'>;

export interface Paused {
  readonly ok: true;
  /** Human-readable text. */
  readonly message: string;
  /** The current pause, including `others`. `null`: the fleet is not paused. */
  readonly pause: Pause | null;
  /** The pauses that a resume lifted. */
  readonly lifted: readonly Pause[];
  /**
   * Names the active group if Auto Scaling replaces its instances when they fail the load balancer's health check.
   * Pausing Quorate does not stop those replacements.
   */
  readonly elbHealthChecksOn?: GroupColor;
}

/** The fleets that can be paused, by name. */
export interface Fleets {
  readonly ok: true;
  readonly fleets: readonly string[];
  /** Confirms a manual pause of these fleets. */
  readonly message?: string;
}

export type PauseReply = Paused | Fleets | ApiRefusal;

export interface PauseDeps {
  readonly store: Pick<StateStore, 'load' | 'loadPause' | 'setPause'>;
  readonly clock: Pick<Clock, 'nowMs'>;
}

/**
 * Handles one request. It throws only on a programming error.
 *
 * @param fleets lists the fleets of the deployment, or of the store
 */
export const handlePauseRequest = async (
  event: unknown,
  fleets: () => Promise<readonly string[]>,
  parts: PauseDeps,
): Promise<PauseReply> => {
  const manual = v.safeParse(ManualPause, event);
  if (manual.success) return await pauseManually(manual.output, fleets, parts);
  if (!v.is(v.object({ kind: v.string() }), event)) return refusal('wrong', MANUAL_USAGE);
  const parsed = v.safeParse(Request, event);
  if (!parsed.success) return invalidRequest(parsed.issues);
  const request = parsed.output;
  try {
    if (request.kind === 'fleets') return { ok: true, fleets: await fleets() };
    const reply = await (request.kind === 'pause' ? pause(request, parts) : resume(request, parts));
    if (reply !== 'unwatched') return reply;
    const names = (await fleets()).join(', ') || 'none is watched yet';
    return refusal('refused', `name another fleet (${names}): ${request.fleet} was never watched`);
  } catch (error) {
    return storeRefusal(error);
  }
};

/** A fleet that cannot be paused does not keep the others from it. */
const pauseManually = async (
  { fleet: only, reason }: v.InferOutput<typeof ManualPause>,
  fleets: () => Promise<readonly string[]>,
  parts: PauseDeps,
): Promise<Fleets | ApiRefusal> => {
  const names = only === undefined ? await fleets().catch(storeRefusal) : [only];
  if ('ok' in names) return refusal(names.why, `NOT PAUSED: ${names.message}`);
  if (names.length === 0) return refusal('refused', 'NOT PAUSED: no fleet is watched yet');
  // Lambda does not tell a function who has invoked it.
  const request = { kind: 'pause', by: 'AWS console or CLI', requestId: 'manual', reason, untilMs: null };
  const replies = await Promise.all(
    names.map(async (fleet) => ({ fleet, ...(await handlePauseRequest({ ...request, fleet }, fleets, parts)) })),
  );
  const failed = replies.filter((reply) => !reply.ok);
  const message = [
    ...failed.map((reply) => `NOT PAUSED: fleet ${reply.fleet}: ${reply.message}`),
    ...replies.filter(({ ok }) => ok).map(({ fleet }) => `fleet ${fleet} is paused until it is resumed`),
  ].join('; ');
  return failed[0] === undefined ? { ok: true, message, fleets: names } : refusal(failed[0].why, message);
};

/** `unwatched`: no fleet with that name was ever watched, so writing a row for it would pause nothing. */
type PauseChangeResult = Paused | ApiRefusal | 'unwatched';

/** @throws StoreUnavailable, StateUnreadable */
export const pause = async (
  { fleet, by, reason, untilMs, isCi }: v.InferOutput<typeof PauseRequest>,
  parts: PauseDeps,
): Promise<PauseChangeResult> => {
  const atMs = parts.clock.nowMs();
  if (untilMs !== null && untilMs <= atMs) {
    return refusal('refused', 'that pause would be over already: its untilMs has passed');
  }
  return await updatePause(fleet, parts, (known, state) => {
    const isChecked = state?.summary?.hasElbHealthChecks === true;
    const next = withPause(known, { by, reason, atMs, untilMs, ...(isCi && { isCi }) });
    return next === 'tooMany'
      ? refusal('refused', `resume one first: fleet ${fleet} has the maximum number of pauses`)
      : {
          ok: true,
          message: `fleet ${fleet} is paused`,
          pause: next,
          lifted: [],
          ...(isChecked && { elbHealthChecksOn: state.active }),
        };
  });
};

/** @throws StoreUnavailable, StateUnreadable */
export const resume = async (
  { fleet, by, pausedAtMs, own, reason }: v.InferOutput<typeof ResumeRequest>,
  parts: PauseDeps,
): Promise<PauseChangeResult> =>
  await updatePause(fleet, parts, (known) => {
    const pauses = pausesInForce(known, parts.clock.nowMs());
    const matchesRequest = (each: Pause): boolean =>
      (pausedAtMs ?? each.atMs) === each.atMs &&
      (reason ?? each.reason) === each.reason &&
      (own !== true || isOwnedBy(each, by));
    // With `own`, nothing is lifted if several pauses match. Expired pauses are included in that count: a script whose
    // own pause has expired must not lift the one that remains.
    const isAmbiguous = own === true && pausesInForce(known, 0).filter(matchesRequest).length > 1;
    const lifted = isAmbiguous ? [] : pauses.filter(matchesRequest);
    const remaining = pauseOf(pauses.filter((each) => !lifted.includes(each)));
    if (lifted.length === 0 && pausedAtMs !== undefined && remaining !== null) {
      const whose = `by ${remaining.by}: ${remaining.reason}`;
      return refusal('refused', `another pause has taken its place, ${whose}`);
    }
    return { ok: true, message: resumeMessage(fleet, lifted, remaining), pause: remaining, lifted };
  });

const resumeMessage = (fleet: string, lifted: readonly Pause[], remaining: Pause | null): string => {
  if (remaining !== null) return `fleet ${fleet} stays paused by ${remaining.by}: ${remaining.reason}`;
  return `fleet ${fleet} ${lifted.length === 0 ? 'was not paused' : 'resumed'}`;
};

const STORE_DEADLINE_MS = 3_000;
/**
 * How often a pause is written before giving up on write conflicts. The control loop writes at most once a second, so a
 * second attempt almost always succeeds.
 */
const ATTEMPTS_MAX = 5;

/** Reloads the row after a write conflict, so that no pause overwrites another. */
const updatePause = async (
  fleet: string,
  { store, clock }: PauseDeps,
  next: (known: Pause | null, state: Row['state']) => Paused | ApiRefusal,
): Promise<PauseChangeResult> => {
  for (let tries = 0; tries < ATTEMPTS_MAX; tries += 1) {
    const deadline = AbortSignal.timeout(STORE_DEADLINE_MS);
    const { version, state, pause: known } = await (store.loadPause?.(fleet, deadline) ?? store.load(fleet, deadline));
    if (version === 0) return 'unwatched';
    const reply = next(known, state);
    const before = pauseOf(pausesInForce(known, clock.nowMs()));
    if (!reply.ok || isDeepStrictEqual(reply.pause, before)) return reply;
    const signal = AbortSignal.timeout(STORE_DEADLINE_MS);
    const written = await store.setPause(fleet, reply.pause, signal, version);
    if (written !== 'conflict') return reply;
  }
  throw new StoreUnavailable('too many concurrent writes to the state table: try again');
};
