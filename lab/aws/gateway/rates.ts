/** The request rates that AWS publishes for an account in a region. All callers but the lab share them. */
import type { Call } from './wire.ts';

/** Whether a request at this time is admitted. One that is not uses nothing up. */
type Limit = (nowMs: number) => boolean;

/** AWS publishes no burst for a quota in requests a second, so the lab allows none: it holds over any one second. */
const perSecond = (requests: number) => (): Limit => {
  let admitted: readonly number[] = [];
  return (nowMs) => {
    admitted = admitted.filter((atMs) => nowMs - atMs < 1_000);
    if (admitted.length >= requests) return false;
    admitted = [...admitted, nowMs];
    return true;
  };
};

const tokenBucket = (size: number, refillPerSecond: number) => (): Limit => {
  let [tokens, lastMs] = [size, Number.NEGATIVE_INFINITY];
  return (nowMs) => {
    tokens = Math.min(size, tokens + ((nowMs - lastMs) * refillPerSecond) / 1_000);
    lastMs = nowMs;
    if (tokens < 1) return false;
    tokens -= 1;
    return true;
  };
};

type Rate = readonly [calls: RegExp, scope: 'each action' | 'together', createLimit: () => Limit];

/** The first match of `service:Action` applies. The sources are the pages on quotas or throttling of each service. */
const RATES: readonly Rate[] = [
  [/^lambda:GetFunction$/, 'together', perSecond(100)],
  [/^lambda:(?!Invoke$)/, 'together', perSecond(15)],
  [/^monitoring:DescribeAlarms$/, 'together', perSecond(9)],
  [/^monitoring:GetMetricData$/, 'together', perSecond(50)],
  [/^logs:FilterLogEvents$/, 'together', perSecond(5)],
  [/^events:(?!PutEvents$)/, 'together', perSecond(50)],
  [/^ec2:(Describe|Get|List)/, 'each action', tokenBucket(100, 20)],
  [/^ec2:/, 'each action', tokenBucket(50, 5)],
  [/^elasticloadbalancing:/, 'together', tokenBucket(40, 10)],
];

export type Rates = (call: Pick<Call, 'service' | 'action'>) => boolean;

/** @returns a function that counts a call, and says whether AWS would admit it */
export const createRates = (nowMs: () => number = () => performance.now()): Rates => {
  const limits = new Map<string, Limit>();
  return ({ service, action }) => {
    const name = `${service}:${action}`;
    const rate = RATES.find(([calls]) => calls.test(name));
    if (rate === undefined) return true;
    const [calls, scope, createLimit] = rate;
    const key = scope === 'together' ? calls.source : name;
    const limit = limits.get(key) ?? createLimit();
    limits.set(key, limit);
    return limit(nowMs());
  };
};
