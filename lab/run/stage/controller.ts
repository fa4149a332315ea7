/** The controller under test. The lab deploys it from its package, and then only reads its log. */
import { followTicks, type TickLine } from './controller-log.ts';
import type { Stage } from './stage.ts';

/** A cold start of three functions and a few ticks take about 5 s. */
const FIRST_QUORUM_WITHIN_MS = 60_000;

/**
 * Deploys the controller, and resolves once it has seen a cluster with quorum.
 * @returns a function that stops following the log, and resolves when all of it has been printed.
 * @throws Error when the controller does not see a quorum in time.
 */
export const startController = async (
  stage: Stage,
  build: string,
  onTick: (tick: TickLine) => void,
): Promise<() => Promise<void>> => {
  const logs = await stage.deploy(build);
  const sight = Promise.withResolvers<void>();
  const hear = (tick: TickLine): void => {
    onTick(tick);
    if (tick.cluster === 'Quorate') sight.resolve();
  };
  const stops = logs.map((log) => followTicks(log, hear));
  const stopListening = async (): Promise<void> => {
    await Promise.all(stops.map(async (stop) => await stop()));
  };
  const late = setTimeout(() => {
    const within = `${FIRST_QUORUM_WITHIN_MS / 1000} s`;
    sight.reject(new Error(`the controller did not see a quorate cluster within ${within}: see ${logs.join(', ')}`));
  }, FIRST_QUORUM_WITHIN_MS);
  try {
    await sight.promise;
  } catch (error) {
    await stopListening();
    throw error;
  } finally {
    clearTimeout(late);
  }
  return stopListening;
};
