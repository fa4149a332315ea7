/** Reads a sample of the copied entries back from the target, and compares them with what was written. */
import type { ReadBack } from '../../core/model/observed/failover.ts';
import { idOf } from './changes.ts';
import { EXPIRY_MARGIN_MS } from './copy-entry.ts';
import { digestOf } from './digest.ts';
import type { KeyLocks } from './key-locks.ts';
import { isOurWrite, type Ledger } from './ledger.ts';
import { inParallel } from './parallel.ts';
import type { Bytes, SessionTarget } from './ports.ts';

export interface ReadBackSampler {
  readonly saw: (map: number, key: Bytes) => void;
  /** Reads the current sample back, adds its counts to the earlier ones, and starts a new sample. Never rejects. */
  readonly readBack: (nowMs: number, earlier: ReadBack | null) => Promise<ReadBack>;
}

/** If 100 sampled entries are equal, fewer than 3% of all entries are wrong, with 95% confidence. */
const SAMPLE_SIZE = 100;
const CONCURRENCY = 10;

interface SampledKey {
  readonly map: number;
  readonly key: Bytes;
}

export const createReadBackSampler = (
  target: Pick<SessionTarget, 'get'>,
  ledgers: readonly Ledger[],
  locks: KeyLocks,
  random: () => number,
): ReadBackSampler => {
  let sampled: SampledKey[] = [];
  let seen = 0;
  const compare = async ({ map, key }: SampledKey, nowMs: number): Promise<keyof ReadBack | null> => {
    const stored = await target.get(map, key);
    const written = ledgers[map]?.get(digestOf(key)) ?? null;
    if (written?.fate !== 'written') return null;
    if (!stored.ok) return 'unanswered';
    if (stored.value !== null) {
      return isOurWrite(stored.value, written) ? 'equal' : 'different';
    }
    const hasExpired = written.endsAtS !== 0 && written.endsAtS * 1_000 <= nowMs + EXPIRY_MARGIN_MS;
    return hasExpired ? null : 'missing';
  };
  return {
    saw: (map, key) => {
      seen += 1;
      const index = sampled.length < SAMPLE_SIZE ? sampled.length : Math.floor(random() * seen);
      // The key is copied because it is a slice of a larger buffer.
      if (index < SAMPLE_SIZE) sampled[index] = { map, key: Buffer.from(key) };
    },
    readBack: async (nowMs, earlier) => {
      const chosen = sampled;
      sampled = [];
      seen = 0;
      const counts = { equal: 0, different: 0, missing: 0, unanswered: 0, ...earlier };
      await inParallel(chosen, CONCURRENCY, async (each) => {
        // The lock prevents replication's own next write from appearing as a difference.
        const found = await locks.withKey(idOf(each), async () => await compare(each, nowMs));
        if (found !== null) counts[found] += 1;
      });
      return counts;
    },
  };
};

export const describeReadBack = (counts: ReadBack): string => {
  const { equal, different, missing, unanswered } = counts;
  const all = equal + different + missing + unanswered;
  const rest = [
    different > 0 ? `${different} different` : '',
    missing > 0 ? `${missing} missing` : '',
    unanswered > 0 ? `${unanswered} without an answer` : '',
  ].filter((part) => part !== '');
  return [`read back: ${equal} of ${all} equal`, ...rest].join(', ');
};
