/**
 * Generates resource ids that are the same in every run, so that a fleets file can refer to resources before the
 * emulated region exists.
 */
import { createHash, randomInt } from 'node:crypto';
import type { Send } from '../gateway/clients.ts';
import { createQueue } from '../queue.ts';

/** Runs `create` so that the id that moto assigns to the new resource depends only on `name`. */
export type WithKnownId = <T>(name: string, create: () => Promise<T>) => Promise<T>;

const SEED_MAX = 2 ** 31 - 1;

/**
 * Seeds moto's id generator from the name, through moto's API. The generator is reseeded randomly afterwards. Otherwise
 * later resources would get the same ids in every run, and duplicate ids within a run.
 */
export const createKnownIds = (send: Send): WithKnownId => {
  const oneAtATime = createQueue();
  const sow = async (seed: number): Promise<void> => {
    const path = `/moto-api/seed?a=${seed}`;
    await send({ method: 'POST', path, headers: {}, body: Buffer.alloc(0) });
  };
  return async (name, create) =>
    await oneAtATime(async () => {
      await sow(createHash('sha256').update(name).digest().readUInt32BE() % SEED_MAX);
      try {
        return await create();
      } finally {
        await sow(randomInt(SEED_MAX));
      }
    });
};
