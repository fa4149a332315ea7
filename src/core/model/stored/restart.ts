/** The stored records of the lighter remedies. Earlier versions ignore them, and replace a member that stays down. */
import * as v from 'valibot';
import { Address, InstanceId } from '../observed/identity.ts';
import { type DataOf, Integer, Ms } from './fields.ts';

/** The restart of a member on its own host (remediation/restart.ts). It is kept for an hour, in which a second failure replaces the instance. */
export const Restart = v.looseObject({
  instanceId: InstanceId,
  address: Address,
  fence: Integer,
  /** `killed`, `crashed` or `commanded`. */
  cause: v.string(),
  orderId: v.nullable(v.string()),
  startedAtMs: Ms,
  /** `drain` and `stop` (only on command), `start`, `join`, and then `rejoined` or `failed`. */
  phase: v.string(),
  phaseSinceMs: Ms,
  /** The SSM command of this phase; `null` until SSM has accepted it. */
  commandId: v.nullable(v.string()),
  /** Why it failed. */
  detail: v.exactOptional(v.string()),
});
export type Restart = DataOf<typeof Restart>;

/** A kill that was sent before the tolerance ended, and that the host decides on (remediation/witnessed-kill.ts). */
export const WitnessedKill = v.looseObject({
  instanceId: InstanceId,
  address: Address,
  fence: Integer,
  failingSinceMs: Ms,
  notAfterMs: Ms,
  commandId: v.nullable(v.string()),
});
export type WitnessedKill = DataOf<typeof WitnessedKill>;

const Silence = v.looseObject({ instanceId: InstanceId, endedAtMs: Ms, lastedMs: v.number() });

/** The silences that ended by themselves (diagnosis/silences.ts). */
export const Silences = v.looseObject({
  /** Since when the fleet has been probed every few seconds, without a gap of an hour. */
  watchedSinceMs: Ms,
  /** Of the last 30 days, each that no later one has exceeded: the first is the longest, the last is the latest. */
  longest: v.array(Silence),
  /** Those of the last 10 minutes. */
  recent: v.array(Silence),
});
export type Silences = DataOf<typeof Silences>;
