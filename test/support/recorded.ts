/**
 * Creates recordings at test time by running the real controller and recorder in the simulation, so that they stay in
 * step with the decision code.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { EVIDENCE_MARK } from '../../src/incidents/recording/evidence.ts';
import type { RecordingLine } from '../../src/incidents/recording/format.ts';
import { createRecorder, type RecorderParts } from '../../src/incidents/recording/recorder.ts';
import { systemClock } from '../../src/system/clock.ts';
import { command, FAULTS } from '../simulation/stories/faults.ts';
import { story } from '../simulation/stories/story.ts';
import { drive, type Played, type Script } from '../simulation/world/drive.ts';
import { at } from '../simulation/world/faults.ts';
import { T0 } from './core/observations.ts';

export const METASPACE_OUTPUT = `killed pid 7, fence 1
${EVIDENCE_MARK}
process.state S
sun.gc.collector.1.invocations 41
sun.gc.lastCause Metadata GC Clear Soft References
sun.gc.metaspace.capacity 67043328
MaxMetaspaceSize 67108864
killed pid 7, fence 1
`;

export interface Recorded extends Played {
  /** The segments of the recording by name, oldest first. */
  readonly segments: ReadonlyMap<string, Uint8Array>;
  /** All segments as one file. */
  readonly bytes: Buffer;
  readonly warnings: readonly string[];
}

/**
 * Records a story, by default the three minutes from `T0`.
 * @param parts overrides the recorder's dependencies. With `null`, the same simulation runs without a recorder.
 */
export const record = async (script: Partial<Script>, parts: Partial<RecorderParts> | null = {}): Promise<Recorded> => {
  const stored = new Map<string, Uint8Array>();
  const warnings: string[] = [];
  const adapt: Script['adapt'] = (deps) => {
    const recorder = createRecorder({
      fleet: 'api',
      // The recorder sleeps in real time, so that its waits do not advance the simulated clock.
      clock: { nowMs: () => deps.clock.nowMs(), sleep: systemClock.sleep.bind(systemClock) },
      writer: { put: async (name, bytes) => void stored.set(name, await Promise.resolve(bytes)) },
      calmTicks: 'all',
      readOutput: async () => await Promise.resolve({ output: METASPACE_OUTPUT }),
      warn: (message) => void warnings.push(message),
      ...parts,
    });
    return { ...deps, ...(parts && { recorder }) };
  };
  const fleet = { startAtMs: T0, calmMs: Infinity, adapt, ...script };
  const played = await drive(story('a recording', 3, fleet, script.troubles ?? []).script);
  const segments = new Map([...stored].toSorted(([a], [b]) => a.localeCompare(b)));
  return { ...played, segments, bytes: Buffer.concat([...segments.values()]), warnings };
};

export const EVICTION: Partial<Script> = { troubles: [FAULTS.hang(3, 30)] };
export const FAILOVER: Partial<Script> = { heartbeatMs: 60_000, troubles: [FAULTS.hang(2, 30), FAULTS.hang(3, 30)] };
/** The eviction scenario with a rate limit of zero, which blocks every eviction. */
export const BLOCKED: Partial<Script> = { ...EVICTION, policy: { fleetKillsMax: 0 } };
/** Three hangs, of which a rate limit leaves the last to Hazelcast's timeout, and a command that would break quorum. */
export const SEVERAL_FAILURES: Partial<Script> = {
  heartbeatMs: 60_000,
  policy: { restart: true, fleetKillsMax: 2 },
  untilMs: at(300),
  troubles: [FAULTS.hang(2, 30), FAULTS.hang(3, 110), FAULTS.hang(1, 200), command('evict')(220, 2)],
};

export const linesIn = (bytes: Uint8Array): RecordingLine[] =>
  gunzipSync(bytes)
    .toString()
    .trimEnd()
    .split('\n')
    .map((text) => JSON.parse(text) as RecordingLine);

export const packed = (lines: readonly object[]): Buffer =>
  gzipSync(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));

/**
 * Text that injects a script, adds a link or breaks the layout if it is rendered as HTML or Markdown without escaping.
 */
export const HOSTILE = '</script><img src="x" onerror="document.title=1">|[link](http://localhost/) `code` \n# heading';

/** Appends `HOSTILE` to every text that members, hosts or operators can influence. */
export const withHostileText = (bytes: Uint8Array): Buffer => {
  const fields = /^(because|sentence|reason|detail|answer|cause|fleet|observer|lastCollectionCause)$/;
  const text = JSON.stringify(linesIn(bytes), (name, value: unknown) =>
    typeof value === 'string' && fields.test(name) ? `${value} ${HOSTILE}` : value,
  );
  return packed(JSON.parse(text) as object[]);
};
