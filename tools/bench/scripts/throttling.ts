/**
 * Measures what happens to actions when many suspect fleets share one account's load balancing rate:
 * `node tools/bench/scripts/throttling.ts [--fleets N] [--target-groups N] [--action-every S] [--seconds S] [--no-back-off]`.
 *
 * Each fleet has its own SDK clients, and runs the controller's reads once a second against a local endpoint with one
 * token bucket. At intervals it deregisters a member as the controller does: it reads AWS again, acts, and repeats a
 * deferred action as the back-off rule (I16) allows. The decisions are scripted, and no member is probed.
 *
 * One run each of two minutes, on a busy machine, with 17 fleets of two target groups and an action every 30 s:
 *
 *   reads           deregistrations repeated   median time until done   longest
 *   slowed           9 of 68                     0.1 s                   16 s
 *   --no-back-off   21 of 28                   115 s                    212 s
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createClients } from '../../../src/aws/sdk/clients.ts';
import { InventoryCache, type ObserveContext } from '../../../src/controller/inventory-cache.ts';
import { observe } from '../../../src/controller/observe.ts';
import { readAgain } from '../../../src/controller/preconditions.ts';
import { actionPlan, type PlanContext } from '../../../src/core/model/actions.ts';
import { INITIAL_STATE, type State, withGroupState } from '../../../src/core/model/state.ts';
import { withAttempts, withBackOff } from '../../../src/core/safety/back-off.ts';
import { systemClock as clock } from '../../../src/system/clock.ts';
import { composeDeps } from '../../../src/wiring/controller.ts';
import { awsEnvironment } from '../../../test/support/aws/listen.ts';
import { BLUE, FLEET, groupXml, KILL, SETTINGS, willingAnswers } from '../../../test/support/aws/wire-fleet.ts';
import { startWireServer, type WireAnswer, xmlError } from '../../../test/support/aws/wire-server.ts';
import { stateWith } from '../../../test/support/region/states.ts';

const { values } = parseArgs({
  options: {
    fleets: { type: 'string', default: '17' },
    'target-groups': { type: 'string', default: '2' },
    'action-every': { type: 'string', default: '30' },
    seconds: { type: 'string', default: '120' },
    'no-back-off': { type: 'boolean', default: false },
  },
});
const ACTION_EVERY_MS = Number(values['action-every']) * 1_000;
const DURATION_MS = Number(values.seconds) * 1_000;
const TICK_MS = 1_000;

/** The account's limit for load balancing calls ("Request throttling for the Elastic Load Balancing API"). */
const BUCKET = { size: 40, perS: 10 };
const BALANCING = /^(Describe|Deregister)Target/;

const bucket = { isLimiting: false, tokens: BUCKET.size, atMs: 0, calls: 0, throttled: 0 };

const limited = (answer: WireAnswer) => (): WireAnswer => {
  if (!bucket.isLimiting) return answer;
  const nowMs = clock.nowMs();
  bucket.tokens = Math.min(BUCKET.size, bucket.tokens + ((nowMs - bucket.atMs) / 1_000) * BUCKET.perS);
  bucket.atMs = nowMs;
  bucket.calls += 1;
  if (bucket.tokens < 1) {
    bucket.throttled += 1;
    return xmlError('Throttling', 'Rate exceeded');
  }
  bucket.tokens -= 1;
  return answer;
};

const wire = await startWireServer();
Object.assign(process.env, awsEnvironment(wire.endpoint));
const targetGroups = Array.from({ length: Number(values['target-groups']) }, (_, index) => `${BLUE}${index}`);
wire.answers = Object.fromEntries(
  Object.entries({ ...willingAnswers(), DescribeAutoScalingGroups: groupXml({ targetGroups }) }).map(
    ([action, answer]) => [action, BALANCING.test(action) ? limited(answer) : answer],
  ),
);

const SUSPECT: State = withGroupState(INITIAL_STATE, 'blue', { nodes: stateWith(1).sides.green.nodes });
const DEREGISTER = { kind: 'deregister', target: KILL.target } as const;

const actions: { readonly isRepeated: boolean; readonly lateMs: number }[] = [];
/** For how long target health was unread, each time. */
const gapsMs: number[] = [];

const startFleet = async (): Promise<{ readonly context: ObserveContext; readonly close: () => void }> => {
  const clients = createClients();
  const composed = composeDeps(FLEET, SETTINGS, clients);
  const { paced: _, ...unpaced } = composed.inventory;
  const deps = values['no-back-off'] ? { ...composed, inventory: unpaced } : composed;
  const { name, policy } = FLEET;
  const context = { fleet: name, policy, deps, dueAtMs: 0, pause: null, orders: [], cache: new InventoryCache() };
  // The fleet has been watched before the outage, so the load balancer's settings are cached.
  await observe(context, SUSPECT);
  return { context, close: clients.destroy };
};

/** @returns the state with this attempt, or `null` once the member is deregistered */
const tryAction = async (context: ObserveContext, state: State, nowMs: number): Promise<State | null> => {
  const due = actionPlan({ nextCheckAtMs: nowMs }, state, [DEREGISTER], 'drain');
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the rule reads only the time
  const { plan } = withBackOff({ observation: { nowMs } } as PlanContext, due);
  if (plan.kind !== 'act') return state;
  await readAgain(context, state, plan.acts);
  const result = await context.deps.actuator.perform(DEREGISTER, 'blue', AbortSignal.timeout(3_000));
  context.cache.acted();
  if (result.outcome === 'done') return null;
  const outcomes = [{ ...result, instanceId: null, fence: null, hosts: [] }];
  return withAttempts(state, plan, { kind: 'acted', confirmed: false, outcomes }, nowMs);
};

interface PendingAction {
  readonly sinceMs: number;
  readonly state: State;
}

const runFleet = async (context: ObserveContext, share: number): Promise<void> => {
  await sleep(share * 3 * TICK_MS);
  const endMs = clock.nowMs() + DURATION_MS;
  let dueAtMs = clock.nowMs() + share * ACTION_EVERY_MS;
  let pending: PendingAction | null = null;
  let unreadSinceMs: number | null = null;
  // An action that has begun is finished after the end, so that the latest ones are counted too.
  while (clock.nowMs() < endMs || pending !== null) {
    const tickAtMs = clock.nowMs();
    const { inventory } = await observe(context, SUSPECT);
    const isRead = inventory.ok && inventory.value.instances.every(({ target }) => target !== 'unread');
    if (isRead && unreadSinceMs !== null) gapsMs.push(tickAtMs - unreadSinceMs);
    unreadSinceMs = isRead ? null : (unreadSinceMs ?? tickAtMs);
    if (tickAtMs >= dueAtMs) {
      const { sinceMs, state: before }: PendingAction = pending ?? { sinceMs: tickAtMs, state: SUSPECT };
      const state = await tryAction(context, before, tickAtMs);
      pending = state && { sinceMs, state };
      if (state === null) {
        actions.push({ isRepeated: before !== SUSPECT, lateMs: clock.nowMs() - sinceMs });
        dueAtMs += ACTION_EVERY_MS;
      }
    }
    await sleep(Math.max(0, tickAtMs + TICK_MS - clock.nowMs()));
  }
};

const spreadOf = (all: readonly number[]): string => {
  const sorted = all.toSorted((a, b) => a - b);
  const at = (share: number): string => ((sorted[Math.ceil(share * sorted.length) - 1] ?? 0) / 1_000).toFixed(1);
  return `median ${at(0.5)} s, 95th percentile ${at(0.95)} s, longest ${at(1)} s`;
};

const fleets = [];
for (let count = 0; count < Number(values.fleets); count += 1) fleets.push(await startFleet());
bucket.isLimiting = true;
// The endpoint searches its list of calls at each request.
const forgetting = setInterval(() => wire.calls.splice(0), TICK_MS);
await Promise.all(fleets.map(async ({ context }, index, all) => await runFleet(context, index / all.length)));
clearInterval(forgetting);
for (const { close } of fleets) close();
wire.close();

const throttled = actions.filter(({ isRepeated }) => isRepeated);
console.log(`load balancing calls  ${bucket.calls}, of which ${bucket.throttled} throttled`);
console.log(`actions               ${actions.length}, of which ${throttled.length} had to be repeated`);
console.log(`due until done        ${spreadOf(actions.map(({ lateMs }) => lateMs))}`);
console.log(`target health unread  ${gapsMs.length} times: ${spreadOf(gapsMs)}`);
