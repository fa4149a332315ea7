/** Returns a generator of pseudo-random integers from 0 to `below` - 1. The seed determines the sequence. */
export const seededDraw = (seed: number): ((below: number) => number) => {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
};
