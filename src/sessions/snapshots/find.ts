/**
 * Finds the newest usable snapshot: complete, undamaged, written by Quorate, and not too old. Every skipped snapshot is
 * reported.
 */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { seconds } from '../../core/seconds.ts';
import { inParallel } from '../replication/parallel.ts';
import type { StoredObject, Vault } from '../replication/ports.ts';
import { type Manifest, manifestName, type Part, partName, readManifest, sha256Of } from './manifest.ts';
import { type Generation, generationsIn } from './snapshots.ts';

export interface Found {
  /** `null` if no snapshot is usable. */
  readonly generation: { readonly name: string; readonly manifest: Manifest } | null;
  /** Text for operators: the chosen snapshot and its age, or that there is none, and why others were skipped. */
  readonly told: string;
}

export interface Wanted {
  readonly nowMs: number;
  readonly maxAgeMs: number;
}

/**
 * Never rejects. Returns an error if the bucket, or the snapshot that may be the newest, cannot be read now. An older
 * snapshot is not used instead, because it would lose more of the users' work.
 */
export const findGeneration = async (vault: Vault, wanted: Wanted): Promise<Fallible<Found>> => {
  const listed = await vault.list();
  if (!listed.ok) return { ok: false, error: `the vault cannot be read: ${listed.error}` };
  const passedOver: string[] = [];
  const told = (what: string): string => [what, ...passedOver].join('; ');
  for (const each of generationsIn(listed.value)) {
    const read = await usable(vault, each, wanted);
    if (read.ok) {
      const age = seconds(wanted.nowMs - read.value.beganAtMs);
      const generation = { name: each.name, manifest: read.value };
      return { ok: true, value: { generation, told: told(`of ${each.name}, ${age} old`) } };
    }
    if (read.isPassing) return { ok: false, error: `${each.name} cannot be read: ${read.error}` };
    passedOver.push(`${each.name} was not used: ${read.error}`);
  }
  return { ok: true, value: { generation: null, told: told('there is no generation to use') } };
};

type Failed = Extract<StoredObject, { readonly ok: false }>;

const usable = async (
  vault: Vault,
  { name, isWhole }: Generation,
  { nowMs, maxAgeMs }: Wanted,
): Promise<{ readonly ok: true; readonly value: Manifest } | Failed> => {
  if (!isWhole) return { ok: false, error: 'it was never finished' };
  const bytes = await vault.get(manifestName(name));
  if (!bytes.ok) return bytes;
  const manifest = readManifest(bytes.value);
  if (!manifest.ok) return manifest;
  const ageMs = nowMs - manifest.value.beganAtMs;
  if (ageMs > maxAgeMs) {
    return {
      ok: false,
      error: `it is ${seconds(ageMs)} old, more than the ${seconds(maxAgeMs)} up to which one is used`,
    };
  }
  // All parts are checked before anything is written, because a half-restored snapshot would look complete.
  return (await failureOf(vault, name, manifest.value.parts)) ?? manifest;
};

/** The number of parts in memory at once. */
const WIDTH = 4;

const failureOf = async (vault: Vault, generation: string, parts: readonly Part[]): Promise<Failed | null> => {
  let failure: Failed | null = null;
  await inParallel([...parts.keys()], WIDTH, async (number) => {
    if (failure !== null) return;
    const read = await readPart(vault, { generation, number, part: parts[number] });
    if (!read.ok) failure = read;
  });
  return failure;
};

interface PartRequest {
  readonly generation: string;
  readonly number: number;
  readonly part: Part | undefined;
}

/** Reads a part and checks it against the manifest. */
export const readPart = async (
  vault: Pick<Vault, 'get'>,
  { generation, number, part }: PartRequest,
): Promise<StoredObject> => {
  const read = await vault.get(partName(generation, number));
  if (!read.ok) return { ...read, error: `part ${number}: ${read.error}` };
  return sha256Of(read.value) === part?.sha256 ? read : { ok: false, error: `part ${number} is damaged` };
};
