/** Operator commands, sent through the packaged function, and their responses. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { FLEET } from '../aws/world/world-balancing.ts';
import type { Stage } from '../run/stage/stage.ts';
import { functionOf } from './evidence.ts';

export interface Request {
  readonly kind: 'evict' | 'replace' | 'move' | 'failover' | 'abort' | 'retire' | 'pause' | 'resume';
  readonly instanceId?: string;
  readonly reason?: string;
  readonly untilMs?: number | null;
  /** The idempotency key. A new one is generated when absent. */
  readonly requestId?: string;
}

/** @returns the response, as JSON. @throws when there is no such function, or two commands are already in progress. */
export const command = async (stage: Stage, request: Request): Promise<string> => {
  const event = JSON.stringify({ fleet: FLEET, by: 'lab', requestId: randomUUID(), ...request });
  const { payload } = await stage.region.lambda.invoke(functionOf(stage, 'command'), event);
  return payload;
};

/**
 * How often a command is sent at most. Each response arrives within 25 s, but the final outcome is known only when the
 * instance has drained.
 */
const ASKED_MAX = 16;
const ASK_AGAIN_MS = 500;

/** Sends the command at least twice with the same request id, and repeats it until it is no longer in progress. */
export const commandUntilDone = async (stage: Stage, request: Request): Promise<void> => {
  const same = { requestId: randomUUID(), ...request };
  for (let asked = 1; asked <= ASKED_MAX; asked += 1) {
    const answer = await command(stage, same);
    if (asked > 1 && !UNDER_WAY.test(answer)) return;
    await sleep(ASK_AGAIN_MS);
  }
};

/** Matches the response to a command that has started, or that is still undecided because the machine is busy. */
export const UNDER_WAY = /"answer":"accepted"|"why":"unknown"/;
