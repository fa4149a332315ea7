/** What the loop derives from a Lambda invocation: how long it may watch, and in which account and region it runs. */

/**
 * The longest time for which one invocation runs the control loop. The next invocation normally takes over after one
 * minute. The second minute covers the case that it never arrives.
 */
const WATCH_MS = 120_000;
/** The time reserved for the last tick, which may be acting, before Lambda ends the process. */
const LAST_TICK_MS = 20_000;

/** When this invocation stops running the control loop, unless a newer invocation has taken over before then. */
export const watchUntilMs = (nowMs: number, remainingMs: number): number =>
  nowMs + Math.min(WATCH_MS, remainingMs - LAST_TICK_MS);

/**
 * An invocation that starts more than this long after its scheduled time is stale, because a later one has arrived by
 * then. Shorter delays are normal: a schedule fires at any second of its minute (EventBridge Scheduler, "Schedule
 * types": 60 s precision), and delivery and a cold start add to that.
 */
const STALE_MS = 120_000;

/** Whether an invocation arrived too late to be worth starting. */
export const isStale = (nowMs: number, scheduledAtMs: number): boolean => nowMs - scheduledAtMs > STALE_MS;

export interface DeploymentLocation {
  readonly account: string;
  readonly region: string;
  /** The prefix of the deployment's resource names: `quorate-prod` for `quorate-prod-alarm`. */
  readonly prefix: string;
}

/** @param functionArn `arn:aws:lambda:REGION:ACCOUNT:function:NAME`, with or without an alias */
export const deploymentLocationOf = (functionArn: string): DeploymentLocation => {
  const [, , , region = '', account = '', , name = ''] = functionArn.split(':');
  return { region, account, prefix: name.replace(/-[^-]*$/, '') };
};
