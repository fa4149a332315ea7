/**
 * Maps a seed to a number from 0 to 1. Multiples of the golden ratio are evenly spread however many there are, so runs
 * with seeds 1 to N inject their fault at N different phases of any periodic process.
 */
export const fractionOf = (seed: number): number => (seed * 0.618_034) % 1;
