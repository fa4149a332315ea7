/** One fence command for several peers, against a real kernel. */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { hasSucceededFor } from '../../../src/core/remediation/operations/fence.ts';
import {
  ADDRESS,
  createFenceBench,
  type FenceBench,
  INSTANCE,
  LIFT,
  missingForBench,
  POLL_OPTIONS,
  THIRD,
} from './fixture.ts';

const THIRD_PEER = `${INSTANCE.third},8,${ADDRESS.third}`;
const FOURTH_PEER = `${INSTANCE.fourth},9,${ADDRESS.fourth}`;
const TWO = { MorePeers: THIRD_PEER, Hosts: INSTANCE.core, Seats: '5' };

describe.skipIf(missingForBench() !== '')('the fence document, with several peers', () => {
  let bench: FenceBench;
  beforeAll(async () => {
    bench = await createFenceBench();
  });
  afterEach(async () => await bench.reset());
  afterAll(() => bench.close());

  const fencedAddresses = async () => ((await bench.traces()).match(/10[.\d]+/g) ?? []).toSorted();

  it('breaks the connection to each, and lets each be lifted by itself', async () => {
    await Promise.all([bench.member('peer'), bench.member('third')]);
    const member = await bench.member('core', ADDRESS.third);

    expect(await bench.order(TWO)).toMatchObject({ exitCode: 0, lastLine: 'fenced 2 peers', stderr: '' });
    await expect.poll(() => member.words.join(), POLL_OPTIONS).toMatch(/lost|refused/);
    expect(await fencedAddresses()).toEqual([ADDRESS.peer, ADDRESS.third]);

    expect(await bench.order({ ...THIRD, ...LIFT, Fence: '8' })).toMatchObject({ exitCode: 0 });
    expect(await fencedAddresses()).toEqual([ADDRESS.peer]);
  });

  it('fences, renews and lifts more peers than it handles at once, with their other addresses', async () => {
    const more = Array.from({ length: 9 }, (_, n) => `i-1000000${n},${n + 8},10.88.1.${n + 1}`);
    const many = { ...TWO, MorePeers: `${more.join('/')},10.88.2.1`, Seats: '21' };

    expect(await bench.order(many)).toMatchObject({ exitCode: 0, lastLine: 'fenced 10 peers' });
    expect(await bench.order(many)).toMatchObject({ exitCode: 0, lastLine: 'fenced 10 peers' });
    expect(await fencedAddresses()).toHaveLength(11);
    expect(await bench.order({ ...many, ...LIFT })).toMatchObject({ exitCode: 0, lastLine: 'lifted 10 peers' });
    expect(await bench.traces()).toBe('');
  });

  it('fences none of them if together they are no minority', async () => {
    expect(await bench.order({ ...TWO, MorePeers: `${THIRD_PEER}/${FOURTH_PEER}` })).toMatchObject({
      exitCode: 17,
      lastLine: 'refused: with 0 fenced already, 3 more are no minority of 5 (0 of 3 peers fenced)',
    });
    expect(await bench.traces()).toBe('');
  });

  it('fences the others if it refuses some, and names the fences that have failed', async () => {
    const MorePeers = `${INSTANCE.third},8,${ADDRESS.router}/${INSTANCE.fourth},17,${ADDRESS.router}`;
    const { exitCode, lastLine } = await bench.order({ ...TWO, Fence: '7', MorePeers, Seats: '7' });
    const succeededIn = (detail: string) =>
      [7, 8, 17].filter((fence) => hasSucceededFor({ status: 'failed', detail }, fence));

    expect(exitCode).toBe(14);
    expect(lastLine).toBe(`refused: ${ADDRESS.router} is a gateway (1 of 3 peers fenced; failed fences: 8 17)`);
    expect(await fencedAddresses()).toEqual([ADDRESS.peer]);
    expect(succeededIn(lastLine)).toEqual([7]);
    // A truncated list, or the output of an older document, proves nothing.
    expect(succeededIn(lastLine.replace(' 17)', '...'))).toEqual([]);
    expect(succeededIn(lastLine.replace(/;.*/, ')'))).toEqual([]);
  });

  it.each([
    [`${INSTANCE.core},8,${ADDRESS.third}`, 12],
    [`${INSTANCE.third},8`, 10],
    [`${INSTANCE.third},8,10.88.0.256`, 10],
    [`${INSTANCE.third},,${ADDRESS.third}`, 10],
    [`${THIRD_PEER} $(touch owned)`, 10],
    ['*', 10],
  ])('fences nobody if MorePeers is %s', async (MorePeers, exitCode) => {
    expect(await bench.order({ ...TWO, MorePeers })).toMatchObject({ exitCode, stderr: '' });
    expect(await bench.traces()).toBe('');
  });
});
