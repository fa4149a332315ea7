/** What the loop derives from a Lambda invocation: how long it may watch, and in which account and region it runs. */

/** The next invocation takes over after one minute. The second minute covers an invocation that is lost. */
const WATCH_MS = 120_000;
/** The time reserved for the last tick, which may be acting, before Lambda ends the process. */
const LAST_TICK_MS = 20_000;

/** When to stop if no successor has registered. */
export const watchUntilMs = (nowMs: number, remainingMs: number): number =>
  nowMs + Math.min(WATCH_MS, remainingMs - LAST_TICK_MS);

/**
 * A schedule fires at any second of its minute (EventBridge Scheduler, "Schedule types": 60 s precision), and delivery
 * and a cold start add to that. After two minutes a later invocation has arrived.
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
