/**
 * Collects the notifications that successive scheduled invocations send about a fault. The fault begins 20 s into the
 * run.
 */

import { runLoop } from '../../src/controller/loop.ts';
import type { TickReport } from '../../src/controller/ports.ts';
import type { Message } from '../../src/core/alerting/message.ts';
import type { Policy } from '../../src/core/policy.ts';
import { writeMessage } from '../../src/views/message.ts';
import {
  HEALTHY_THREE,
  hung,
  instance,
  killed,
  POLICY,
  type Scene,
  T0,
  withVictim,
  works,
} from './core/observations.ts';
import { FakeFleet } from './fakes/fleet.ts';
import { inSimulatedTime } from './fakes/simulated-time.ts';
import { VirtualClock } from './fakes/virtual-clock.ts';

const MINUTE_MS = 60_000;
const FAULT_MS = 20_000;

export interface SentMessage {
  /** The time since the fault. */
  readonly afterMs: number;
  readonly moment: Message['moment'];
  readonly subject: string;
  readonly text: string;
}

export interface Script {
  readonly scene: Scene;
  readonly policy?: Partial<Policy>;
  readonly minutes?: number;
  /** Further changes to the fleet, keyed by the minute in which they happen. */
  readonly later?: Readonly<Record<number, (fleet: FakeFleet) => void>>;
  readonly onAct?: (fleet: FakeFleet) => FakeFleet['onAct'];
}

export const messagesFor = async (script: Script): Promise<readonly SentMessage[]> =>
  messagesIn(await reportsOf(script));

export const messagesIn = (reports: readonly TickReport[]): readonly SentMessage[] =>
  reports.flatMap((report) => {
    const { message, atMs } = report;
    if (message === undefined) return [];
    const written = writeMessage(report, message, '--fleet api');
    return [{ afterMs: atMs - T0 - FAULT_MS, moment: message.moment, ...written }];
  });

export const reportsOf = async ({
  scene,
  policy,
  minutes = 5,
  later = {},
  onAct,
}: Script): Promise<readonly TickReport[]> =>
  await inSimulatedTime(async () => {
    const clock = new VirtualClock(T0);
    const fleet = new FakeFleet(clock, HEALTHY_THREE);
    if (onAct !== undefined) fleet.onAct = onAct(fleet);
    const invocation = async (n: number): Promise<void> => {
      await clock.sleep(n * MINUTE_MS);
      const untilMs = T0 + Math.min(n + 2, minutes) * MINUTE_MS;
      const own = { ...POLICY, ...policy };
      await runLoop(fleet.deps(), { fleet: 'api', policy: own, id: `invocation-${n}`, untilMs });
    };
    const at = async (ms: number, change: () => void): Promise<void> => {
      await clock.sleep(ms);
      change();
    };
    await clock.run(
      Promise.all([
        ...Array.from({ length: minutes }, async (_, n) => await invocation(n)),
        at(FAULT_MS, () => {
          fleet.scene = scene;
        }),
        ...Object.entries(later).map(
          async ([minute, change]) => await at(Number(minute) * MINUTE_MS, () => change(fleet)),
        ),
      ]),
    );
    return fleet.reports;
  });

export const HUNG = withVictim(hung);

/**
 * Applies the controller's actions to the fake fleet: `kill` removes member 3 from the member lists, and `replace` adds
 * a new member.
 */
export const appliesActions =
  (fleet: FakeFleet): FakeFleet['onAct'] =>
  ({ kind }) => {
    if (kind === 'kill') fleet.scene = withVictim(killed, [1, 2]);
    if (kind === 'replace') fleet.scene = REPLACED;
  };

export const REPLACED: Scene = {
  sights: { 1: works(1, 2, 4), 2: works(1, 2, 4), 4: works(1, 2, 4) },
};

/** Two of three members hang, and the load balancer confirms it. */
export const LOST: Scene = {
  sights: { 1: works(1, 2, 3), 2: hung, 3: hung },
  instances: [1, 2, 3].map((n) => instance(n, { target: n === 1 ? 'healthy' : 'unhealthy' })),
};

export const heals = (fleet: FakeFleet): void => {
  fleet.scene = HEALTHY_THREE;
};

/** A member hangs for three minutes in shadow mode. */
export const SHADOW: Script = { scene: HUNG, policy: { mode: 'shadow' }, later: { 3: heals } };
