/** Invoked by an alarm: looks at once, and watches if no other invocation does. Outside the VPC, with the right to act. */
import { systemClock } from '../src/adapters/system/clock.ts';
import { createFunctionLog } from '../src/adapters/system/log.ts';
import { composeFleets } from '../src/compose/controller.ts';
import { asItIs, handled } from '../src/compose/handled.ts';
import { placeOf, watchUntilMs } from '../src/loop/invocation.ts';
import { wake } from '../src/wake/wake.ts';

const fleets = composeFleets();
const log = createFunctionLog();

export const handler = handled(
  { read: asItIs, log, told: 'the alarm is dealt with' },
  async (event, context) =>
    await wake(event, {
      fleets,
      clock: systemClock,
      ...placeOf(context.invokedFunctionArn),
      id: context.awsRequestId,
      untilMs: watchUntilMs(systemClock.nowMs(), context.getRemainingTimeInMillis()),
      tell: (sentence) => log.info(sentence, {}),
    }),
);
