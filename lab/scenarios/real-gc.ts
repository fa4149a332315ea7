/** A real full garbage collection. Unlike after SIGSTOP, the process runs: one thread is busy, and all others wait at a safepoint. */
import { soon } from './evidence.ts';
import type { Scenario } from './scenario.ts';

/**
 * The heap has a fixed size and Metaspace is ample, so the only full collection is the one that the scenario requests.
 * Only the heap pages in use take up memory. Every young collection promotes all live objects, which LiveData.java
 * relies on. The GC log goes to the host's log.
 */
const LARGE_HEAP =
  '-Xms6g -Xmx6g -Xmn48m -XX:MaxTenuringThreshold=0 -XX:MetaspaceSize=160m -XX:MaxMetaspaceSize=160m -Xlog:gc';
/**
 * The fraction by which the measured pause may differ from the intended one. With a larger difference, the run does not
 * test what the scenario describes.
 */
const PAUSE_TOLERANCE = 0.4;

/** Gives the second oldest member enough live objects for a full collection of about `pauseMs`. */
export const liveDataFor = (pauseMs: number): Pick<Scenario, 'javaOptions' | 'arrange'> => ({
  javaOptions: LARGE_HEAP,
  // Sizing the live data pauses the member too, so it is done before there are users or a controller.
  arrange: async ({ faults, truth, region }) => {
    const [, address] = truth.cluster();
    const victim = region.instances.all().find((each) => each.address === address);
    if (victim === undefined) throw new Error('the cluster fell apart before the fault');
    await faults.holdLiveData(victim.id, pauseMs);
  },
});

/** One member runs a full collection of about `pauseMs`, which the result reports as `gcPauseMs`. */
export const fullCollection = (pauseMs: number): Omit<Scenario, 'name' | 'title' | 'story'> => {
  let measuredMs: number | null = null;
  return {
    evidence: 'silence',
    removesItself: false,
    strikes: 'member',
    ...liveDataFor(pauseMs),
    strike: async ({ faults }, { victim }) => {
      soon(async () => {
        // A member that is killed during the collection reports no duration.
        measuredMs = await faults.collectGarbage(victim.instanceId).catch(() => null);
      });
      return await Promise.resolve(Date.now());
    },
    passes: { afterMs: pauseMs, end: async () => await Promise.resolve() },
    measured: () => (measuredMs === null ? {} : { gcPauseMs: measuredMs }),
    expect: () =>
      measuredMs !== null && Math.abs(measuredMs - pauseMs) > PAUSE_TOLERANCE * pauseMs
        ? [`the collection took ${measuredMs} ms instead of about ${pauseMs} ms`]
        : [],
  };
};

/**
 * The pause is longer than the tolerance for an error response (5 s), and shorter than the tolerance for an
 * unresponsive member (10 s).
 */
const PAUSE_MS = 6_000;

export const realGc: Scenario = {
  ...fullCollection(PAUSE_MS),
  name: 'real-gc',
  title: 'A member runs a full garbage collection of six seconds',
  story:
    'One JVM holds so many live objects that a full collection stops it for about six seconds. Requests that need its data wait, and ' +
    'then it continues with all of its sessions. Quorate may only deregister it meanwhile.',
  mustSpare: true,
  mayDrain: true,
};
