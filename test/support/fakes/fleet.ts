/**
 * A stub of the loop's ports: a scene defines the members' responses, and the controller's actions are recorded. It
 * serves the unit tests of the controller and the API, and tests of overlapping invocations, which the simulated world
 * cannot run. It does not model how a cluster reacts; a test that needs that is a story in test/simulation/world.
 */

import type { Clock, Deps, TickReport } from '../../../src/controller/ports.ts';
import { RECHECK_DEADLINE_MS } from '../../../src/core/diagnosis/late-responses.ts';
import type { Action, ActionOutcome } from '../../../src/core/model/actions.ts';
import type { CommandStatus } from '../../../src/core/model/observed/commands.ts';
import { isSame } from '../../../src/core/model/observed/identity.ts';
import { instance, inventoryOf, round, type Scene } from '../core/observations.ts';
import { MemoryStore } from './memory-store.ts';

export class FakeFleet {
  readonly acts: { readonly atMs: number; readonly act: Action }[] = [];
  readonly reports: TickReport[] = [];
  readonly store = new MemoryStore();
  /** The outcome of each kind of action. Default: `done`. */
  outcomes: Partial<Record<Action['kind'], ActionOutcome['outcome']>> = {};
  /** Called after each action is recorded. */
  onAct: (act: Action) => void = () => undefined;
  command: CommandStatus = { status: 'pending' };
  scene: Scene;
  readonly #clock: Clock;

  constructor(clock: Clock, scene: Scene) {
    this.#clock = clock;
    this.scene = scene;
  }

  kinds(): string[] {
    return this.acts.map(({ act }) => act.kind);
  }

  deps(): Deps {
    const clock = this.#clock;
    const observer = (name: string): Deps['observers'][number] => ({
      name,
      look: async ({ nodes, probeDeadlineMs }) => {
        // Probes take some time, so that invocations overlap as they do in production.
        await clock.sleep(10);
        const { sights, more } = this.scene;
        // A recheck, recognised here by its deadline, returns results only for the members that it was asked to probe.
        const asked = Object.entries(sights).filter(
          ([n]) => probeDeadlineMs !== RECHECK_DEADLINE_MS || nodes.some(isSame(instance(Number(n)))),
        );
        const own = more?.rounds?.find((each) => each.observer === name);
        return own ?? round(name, Object.fromEntries(asked));
      },
      preview: async () => await Promise.resolve({ observer: name, answer: 'silent', detail: 'no preview' }),
    });
    return {
      clock,
      store: this.store,
      observers: [observer('probe-a'), observer('probe-b')],
      inventory: {
        read: async () => {
          await clock.sleep(5);
          const { instances, inventory, sights } = this.scene;
          const all = instances ?? Object.keys(sights).map((n) => instance(Number(n)));
          return { ok: true, value: inventoryOf(all, { readAtMs: clock.nowMs(), ...inventory }) };
        },
      },
      move: null,
      actuator: {
        perform: async (act) => {
          const startedAtMs = clock.nowMs();
          await clock.sleep(20);
          this.acts.push({ atMs: startedAtMs, act });
          this.onAct(act);
          return {
            kind: act.kind,
            startedAtMs,
            finishedAtMs: clock.nowMs(),
            outcome: this.outcomes[act.kind] ?? 'done',
            detail: '',
            commandId: act.kind === 'kill' ? 'command-1' : null,
          };
        },
        commandResults: async ({ commandId, instanceIds }) =>
          await Promise.resolve(instanceIds.map((instanceId) => ({ commandId, instanceId, ...this.command }))),
      },
      reporter: {
        report: async (report) => {
          this.reports.push(report);
          await Promise.resolve();
        },
      },
    };
  }
}
