/** Changes what AWS and the hosts report to the controller, for details that the world does not model. */
import type { Action, ActionResult } from '../../../src/core/model/actions.ts';
import type { CommandResult, CommandStatus } from '../../../src/core/model/observed/commands.ts';
import type { VerificationObstacle } from '../../../src/core/model/observed/failover.ts';
import type { Instance, Inventory } from '../../../src/core/model/observed/inventory.ts';
import { T0 } from '../../support/core/observations.ts';
import type { Script } from '../world/drive.ts';

/** Each function gets the second of the story, and returns the fields to change, or `false` to change nothing. */
interface Changes {
  readonly group?: (s: number) => Partial<Inventory> | false;
  readonly instance?: (instance: Instance, s: number) => Partial<Instance> | false;
  /** The response to a call, which takes effect all the same. */
  readonly call?: (act: Action, result: ActionResult, s: number) => Partial<ActionResult> | false;
  /** The status of a command on one host. */
  readonly command?: (act: Action, result: CommandResult, s: number) => CommandStatus | false;
}

export const reporting = ({ group, instance, call, command }: Changes): Pick<Script, 'adapt'> => ({
  adapt: (deps) => {
    const second = (): number => (deps.clock.nowMs() - T0) / 1_000;
    const sent = new Map<string | null, Action>();
    const respond = (act: Action, result: ActionResult): ActionResult => {
      sent.set(result.commandId, act);
      return { ...result, ...call?.(act, result, second()) };
    };
    return {
      ...deps,
      inventory: {
        read: async (...args) => {
          const read = await deps.inventory.read(...args);
          if (!read.ok) return read;
          const instances = read.value.instances.map((each) => ({ ...each, ...instance?.(each, second()) }));
          return { ok: true, value: { ...read.value, instances, ...group?.(second()) } };
        },
      },
      actuator: {
        perform: async (act, ...rest) => respond(act, await deps.actuator.perform(act, ...rest)),
        ask: async (act, ...rest) => respond(act, await deps.actuator.ask!(act, ...rest)),
        commandResults: async (...args) =>
          (await deps.actuator.commandResults(...args)).map((result) => {
            const { commandId, instanceId } = result;
            const status = command?.(sent.get(commandId)!, result, second());
            return status ? { commandId, instanceId, ...status } : result;
          }),
      },
    };
  },
});

/** Makes the hosts answer queries with these words, after the usual delay. */
export const hostsSay = (words: (s: number) => string | false): Pick<Changes, 'command'> => ({
  command: ({ kind }, { status }, s) => {
    const detail = kind === 'ask' && status === 'succeeded' && words(s);
    return detail !== false && { status: 'succeeded', detail };
  },
});

/** A listener that hinders the verification of a new group. */
export interface Listener {
  readonly obstacle?: VerificationObstacle;
  /** The status that every verification request gets. */
  readonly status?: number;
}

export const behind = ({ obstacle, status }: Listener): Pick<Script, 'adapt'> => ({
  adapt: (deps, { truth }) => {
    if (obstacle) truth.balancer.route({ obstacle });
    if (status) truth.probes.preview = (observer) => ({ observer, answer: 'wrong', detail: `HTTP ${status}`, status });
    return deps;
  },
});
