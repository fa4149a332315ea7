/** A process that invokes the built `schedule` function once for each virtual minute, as Lambda would. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { cpuMs, useVirtualTime } from './virtual-time.ts';

export interface Invocation {
  readonly ticks: number;
  readonly cpuMs: number;
  readonly tookMs: number;
  readonly residentMb: number;
  readonly peakMb: number;
  /** The heap after a full garbage collection, if the process may start one. */
  readonly heapMb: number;
}

/** With 80 s left, an invocation watches for a minute (src/controller/invocation.ts). */
const TIMEOUT_MS = 80_000;
/** Frequent collections would hide a growth of the resident memory. */
const COLLECT_EVERY = 42;
const MIB = 1024 ** 2;

const [bundle = '', fleet = '', slowdown, minutes] = process.argv.slice(2);

/** Linux only. `process.resourceUsage` would report the peak of the parent, which a child inherits. */
const peakMb = (): number => Number(/VmHWM:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]) / 1024;

const { gc } = globalThis;

const invokeAll = async (): Promise<void> => {
  useVirtualTime(Number(slowdown));
  const { handler } = createRequire(bundle)(bundle);
  let heapMb = 0;
  for (let n = 1; n <= Number(minutes); n += 1) {
    const [begunMs, begunCpuMs] = [Date.now(), cpuMs()];
    const context = {
      awsRequestId: `invocation-${n}`,
      functionName: 'schedule',
      invokedFunctionArn: 'arn:aws:lambda:eu-central-1:123456789012:function:quorate-prod-schedule',
      getRemainingTimeInMillis: () => begunMs + TIMEOUT_MS - Date.now(),
    };
    const { ticks } = await handler({ fleet, scheduledAt: new Date(begunMs).toISOString() }, context);
    const used = { ticks, cpuMs: cpuMs() - begunCpuMs, tookMs: Date.now() - begunMs };
    const memory = { residentMb: process.memoryUsage.rss() / MIB, peakMb: peakMb() };
    if (gc !== undefined && n % COLLECT_EVERY === 0) {
      gc();
      heapMb = process.memoryUsage().heapUsed / MIB;
    }
    process.send?.({ ...used, ...memory, heapMb } satisfies Invocation);
  }
};

void invokeAll().then(() => process.send?.('done', () => process.exit()));
