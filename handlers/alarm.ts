/**
 * Invoked by an alarm: probes immediately, and monitors the fleet if no other invocation does. Runs outside the VPC,
 * with the IAM permissions to act.
 */

import { wake } from '../src/controller/alarms/trigger.ts';
import { deploymentLocationOf, watchUntilMs } from '../src/controller/invocation.ts';
import { systemClock } from '../src/system/clock.ts';
import { createFunctionLog } from '../src/system/log.ts';
import { composeFleets } from '../src/wiring/controller.ts';
import { unparsed, withMiddleware } from '../src/wiring/middleware.ts';

const fleets = composeFleets();
const log = createFunctionLog();

export const handler = withMiddleware(
  { read: unparsed, log, told: 'the alarm is dealt with' },
  async (event, context) =>
    await wake(event, {
      fleets,
      clock: systemClock,
      ...deploymentLocationOf(context.invokedFunctionArn),
      id: context.awsRequestId,
      untilMs: watchUntilMs(systemClock.nowMs(), context.getRemainingTimeInMillis()),
      tell: (sentence) => log.info(sentence, {}),
    }),
);
