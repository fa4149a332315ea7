/** Crashes the controller at a chosen call during a failover. */
import type { Script } from '../world/drive.ts';
import { Died, type Stage } from '../world/stage.ts';

type Adapt = NonNullable<Script['adapt']>;

/**
 * Wraps every call that changes AWS, a host or the stored state while a failover is under way. Reads are left out,
 * because a crash at a read is equivalent to a crash after the previous write.
 */
export const aroundWrites =
  (around: <T>(write: () => Promise<T>, stage: Stage) => Promise<T>): Adapt =>
  (deps, stage) => {
    const { store, actuator } = deps;
    const wrapped =
      <A extends unknown[], T>(write: (...args: A) => Promise<T>) =>
      async (...args: A): Promise<T> =>
        stage.state?.failover ? await around(async () => await write(...args), stage) : await write(...args);
    store.save = wrapped(store.save.bind(store));
    store.register = wrapped(store.register.bind(store));
    return { ...deps, actuator: { ...actuator, perform: wrapped(actuator.perform.bind(actuator)) } };
  };

export interface Crash {
  /** The number of the write, counted from 1 at the start of the failover. */
  readonly call: number;
  /** With `after`, the call takes effect, but its response is lost. */
  readonly when: 'before' | 'after';
}

export const crashAt = ({ call, when }: Crash): Adapt => {
  let calls = 0;
  return aroundWrites(async (write) => {
    calls += 1;
    if (calls !== call) return await write();
    if (when === 'after') await write();
    throw new Died(`${when} call ${call}`);
  });
};
