/** Ids that are the same in every run, so that a fleets file can name them before the region exists. */
import { createHash, randomInt } from 'node:crypto';
import type { Send } from '../gateway/clients.ts';
import { createQueue } from '../queue.ts';

/** Creates something in moto whose id follows from `name` alone. */
export type WithKnownId = <T>(name: string, create: () => Promise<T>) => Promise<T>;

const SEED_MAX = 2 ** 31 - 1;

/**
 * moto's id generator can be seeded through its API. It is reseeded afterwards, or later resources would get the same
 * ids in every run, and duplicate ids within a run.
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
