/**
 * Property tests use a fixed seed, so that a failure is caused by the change under test. Set `PROPERTY_SEED=random` (or
 * a number) to explore other cases.
 */
import fc from 'fast-check';

const requestedSeed = process.env['PROPERTY_SEED'] ?? '20261123';

if (requestedSeed !== 'random') fc.configureGlobal({ seed: Number(requestedSeed) });
