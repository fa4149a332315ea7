import { expect, it } from 'vitest';
import { runScript } from '../../../tools/test/run-script.ts';

const run = async (code: string, withinMs: number) => {
  let output = '';
  const isComplete = await runScript(['-e', code], {
    onOutput: (text) => (output += text),
    exits: { hasResult: () => output.includes('result'), withinMs },
  });
  return { isComplete, output };
};
const DEADLOCK_AT_EXIT = `process.on('exit', () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));`;

it('keeps the result of a script that never exits', async () => {
  expect(await run(`${DEADLOCK_AT_EXIT} console.log('result')`, 50)).toEqual({
    isComplete: true,
    output: 'result\nkilled, as it did not exit after its result\n',
  });
});

it('does not kill a script before its result', async () => {
  const slow = `console.log('working'); setTimeout(() => console.log('result'), 300)`;
  expect((await run(slow, 50)).output).toMatch(/^working\nresult\n/);
});

it('fails a script that exits with an error after its result', async () => {
  expect((await run(`console.log('result'); process.exitCode = 1`, 60_000)).isComplete).toBe(false);
});
