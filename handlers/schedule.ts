/**
 * Invoked every minute: monitors one fleet until the next invocation takes over. Runs outside the VPC, with the IAM
 * permissions to act.
 */
import * as v from 'valibot';
import { fleetsSource } from '../src/config/bundled-fleets.ts';
import { fileInvalid } from '../src/controller/errors.ts';
import { isStale, watchUntilMs } from '../src/controller/invocation.ts';
import { type LoopResult, runLoop } from '../src/controller/loop.ts';
import { createFunctionLog } from '../src/system/log.ts';
import { composeFleets } from '../src/wiring/controller.ts';
import { withMiddleware } from '../src/wiring/middleware.ts';

const ScheduleEvent = v.object({ fleet: v.string(), scheduledAt: v.pipe(v.string(), v.isoTimestamp()) });

const fleets = new Map(composeFleets().map((fleet) => [fleet.name, fleet]));

/** The invocation is asynchronous, so an invalid event throws and goes to the dead-letter queue. */
const read = (event: unknown) => {
  const { fleet: name, scheduledAt } = v.parse(ScheduleEvent, event);
  const fleet = fleets.get(name);
  if (fleet === undefined) throw fileInvalid(fleetsSource, `has no fleet ${name}`);
  return { event: { fleet, scheduledAtMs: Date.parse(scheduledAt) } };
};

export const handler = withMiddleware(
  { read, log: createFunctionLog() },
  async ({ fleet, scheduledAtMs }, context): Promise<LoopResult | 'stale'> => {
    const { deps, policy, name } = fleet;
    const nowMs = deps.clock.nowMs();
    if (isStale(nowMs, scheduledAtMs)) return 'stale';
    const untilMs = watchUntilMs(nowMs, context.getRemainingTimeInMillis());
    return await runLoop(deps, { fleet: name, policy, id: context.awsRequestId, untilMs });
  },
);
