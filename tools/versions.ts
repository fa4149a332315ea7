/**
 * `npm run test:versions -- [--only VERSION]...`: the adapter's contract with real members of every line of Hazelcast, or
 * of the named releases; with all of them also Quorate itself, installed from a git URL, what an audit leads to, the lab's hosts and a move by hand.
 * Downloads what is missing. Exit 1 when a case failed.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { RELEASES } from '../test/versions/lines.ts';

const CHECKOUT = resolve(import.meta.dirname, '..');

const play = async (
  tests: readonly string[],
  environment: Readonly<Record<string, string>>,
): Promise<number> => {
  const vitest = join('node_modules', 'vitest', 'vitest.mjs');
  const child = spawn(process.execPath, [vitest, 'run', ...tests], {
    cwd: CHECKOUT,
    stdio: 'inherit',
    env: { ...process.env, ...environment },
  });
  await once(child, 'close');
  return child.exitCode ?? 1;
};

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { only: { type: 'string', multiple: true, default: [] } },
});
const known = RELEASES.map(({ version }) => version);
// Both `--only A --only B` and `--only A B`.
const wanted = [...values.only, ...positionals];
const unknown = wanted.find((version) => !known.includes(version));
if (unknown === undefined) {
  const isWhole = wanted.length === 0;
  const VERSIONS = (isWhole ? known : wanted).join(',');
  const codes = [
    await play(['--project', 'versions'], {
      VERSIONS,
      // All of it may take its time: longer than the client's time-out for heart-beats, and Lambda's pauses.
      ...(isWhole && { FREEZE_S: '65' }),
    }),
  ];
  if (isWhole) {
    const rare = [
      'installed',
      'getting-started',
      'upgrade',
      'hosts',
      'move',
      'audit',
      'by-hand',
      'owners',
    ].map((name) => `test/lab/${name}.test.ts`);
    codes.push(await play(['--project', 'lab', ...rare], { VERSIONS, INSTALL_FROM: 'git' }));
  }
  process.exitCode = Math.max(...codes);
} else {
  console.error(`--only ${unknown}: there are ${known.join(', ')}`);
  process.exitCode = 2;
}
