/**
 * Pauses, for callers that may pause and no more. None of this can order anything: the function `pause` has the right to write a
 * row's pause alone, and answers nothing else. The command line does the same with the row itself when Lambda is down.
 *
 * All of it may be repeated: a pause is the same pause, and a resume that says which one it means does not lift another.
 */
import * as v from 'valibot';
import { StoreUnavailable } from '../controller/errors.ts';
import type { Clock, Row, StateStore } from '../controller/ports.ts';
import type { Pause } from '../core/model/observed/commands.ts';
import type { GroupColor } from '../core/model/observed/identity.ts';
import { ownerOf, pauseOf, pausesInForce, withPause } from './pause-list.ts';
import { type Refusal, refusal, storeRefusal, wrongRequest } from './reply.ts';
import { By, FleetName, Reason, RequestId } from './text-fields.ts';

const every = { fleet: FleetName, by: By, requestId: RequestId };
const Ms = v.pipe(v.number(), v.finite());

export const PauseRequest = v.strictObject({
  kind: v.literal('pause'),
  ...every,
  reason: Reason,
  /** When it ends by itself, in ms since the epoch: a time, so that a repetition does not lengthen it. */
  untilMs: v.nullable(Ms),
});

export const ResumeRequest = v.strictObject({
  kind: v.literal('resume'),
  ...every,
  /** Of the pause that is meant: its `atMs`. Absent: whichever there are. */
  pausedAtMs: v.optional(Ms),
  /**
   * The one that `by` asked for. Where there are several none is lifted: a script on a shared machine must not end what
   * another caller began there.
   */
  own: v.exactOptional(v.literal(true)),
  /** Those alone that have it. */
  reason: v.exactOptional(Reason),
});

const Request = v.variant('kind', [PauseRequest, ResumeRequest, v.strictObject({ kind: v.literal('fleets') })]);
export type PauseEvent = v.InferOutput<typeof Request>;

/** A pause or a resume, before it has its request id. */
export type Changing =
  | Omit<v.InferOutput<typeof PauseRequest>, 'requestId'>
  | Omit<v.InferOutput<typeof ResumeRequest>, 'requestId'>;

export interface Paused {
  readonly ok: true;
  /** For people. */
  readonly message: string;
  /** As it is now, others included; `null`: the fleet is not paused. */
  readonly pause: Pause | null;
  /** By a resume. */
  readonly lifted: readonly Pause[];
  /** The active group, if Auto Scaling replaces its instances when they fail the load balancer's check. A pause does not stop that. */
  readonly elbHealthChecksOn?: GroupColor;
}

/** The fleets that can be paused, by name. */
export interface Fleets {
  readonly ok: true;
  readonly fleets: readonly string[];
}

export type PauseReply = Paused | Fleets | Refusal;

export interface PauseParts {
  readonly store: Pick<StateStore, 'load' | 'setPause'>;
  readonly clock: Pick<Clock, 'nowMs'>;
}

/** @param fleets of the deployment, or of the store. Rejects only for a fault of the program. */
export const answerPause = async (
  event: unknown,
  fleets: () => Promise<readonly string[]>,
  parts: PauseParts,
): Promise<PauseReply> => {
  const parsed = v.safeParse(Request, event);
  if (!parsed.success) return wrongRequest(parsed.issues);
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

/** `unwatched`: no fleet of that name was ever watched. A row for it would pause nothing. */
type Changed = Paused | Refusal | 'unwatched';

/** @throws StoreUnavailable, StateUnreadable */
export const pause = async (
  { fleet, by, reason, untilMs }: v.InferOutput<typeof PauseRequest>,
  parts: PauseParts,
): Promise<Changed> => {
  const atMs = parts.clock.nowMs();
  if (untilMs !== null && untilMs <= atMs) {
    return refusal('refused', 'that pause would be over already: its untilMs has passed');
  }
  return await change(fleet, parts, (known, state) => {
    const isChecked = state?.summary?.hasElbHealthChecks === true;
    const next = withPause(known, { ...ownerOf(by), reason, atMs, untilMs });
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
  parts: PauseParts,
): Promise<Changed> =>
  await change(fleet, parts, (known) => {
    const pauses = pausesInForce(known, parts.clock.nowMs());
    const isMeant = (each: Pause): boolean =>
      (pausedAtMs ?? each.atMs) === each.atMs &&
      (reason ?? each.reason) === each.reason &&
      (own !== true || each.by === ownerOf(by).by);
    // One that has ended by itself counts, too: the script that asked for it does not mean the one that is left.
    const isUnclear = own === true && pausesInForce(known, 0).filter(isMeant).length > 1;
    const lifted = isUnclear ? [] : pauses.filter(isMeant);
    const left = pauseOf(pauses.filter((each) => !lifted.includes(each)));
    if (lifted.length === 0 && pausedAtMs !== undefined && left !== null) {
      const whose = `by ${left.by}: ${left.reason}`;
      return refusal('refused', `another pause has taken its place, ${whose}`);
    }
    return { ok: true, message: resumed(fleet, lifted, left), pause: left, lifted };
  });

const resumed = (fleet: string, lifted: readonly Pause[], left: Pause | null): string => {
  if (left !== null) return `fleet ${fleet} stays paused by ${left.by}: ${left.reason}`;
  return `fleet ${fleet} ${lifted.length === 0 ? 'was not paused' : 'resumed'}`;
};

const STORE_DEADLINE_MS = 3_000;
/** The watcher writes once a second at most, so a second try almost always gets through. */
const TRIES = 5;

/** What was written meanwhile is read again: no pause is lost to another one. */
const change = async (
  fleet: string,
  { store, clock }: PauseParts,
  next: (known: Pause | null, state: Row['state']) => Paused | Refusal,
): Promise<Changed> => {
  for (let tries = 0; tries < TRIES; tries += 1) {
    const { version, state, pause: known } = await store.load(fleet, AbortSignal.timeout(STORE_DEADLINE_MS));
    if (version === 0) return 'unwatched';
    const reply = next(known, state);
    const before = pauseOf(pausesInForce(known, clock.nowMs()));
    if (!reply.ok || JSON.stringify(reply.pause) === JSON.stringify(before)) return reply;
    const signal = AbortSignal.timeout(STORE_DEADLINE_MS);
    const written = await store.setPause(fleet, reply.pause, signal, version);
    if (written !== 'conflict') return reply;
  }
  throw new StoreUnavailable('too many concurrent writes to the state table: try again');
};
