/** The CLI as a separate process, as operators start it. */

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { afterEach, describe, expect, it } from 'vitest';
import { inFlightOf } from '../../../src/core/model/evictions.ts';
import { createFileStore } from '../../../src/system/file-store.ts';

import { FLEETS, newFile } from '../../support/cli/cli.ts';

const MAIN = 'src/cli/main.ts';

/** An AWS endpoint that does not answer. */
const NO_AWS = {
  AWS_REGION: 'eu-central-1',
  AWS_ACCESS_KEY_ID: 'test',
  AWS_SECRET_ACCESS_KEY: 'test',
  AWS_ENDPOINT_URL: 'http://127.0.0.1:1',
};

let started: ChildProcess | null = null;
afterEach(() => {
  started?.kill('SIGKILL');
  started = null;
});

const start = (...args: readonly string[]): ChildProcess => {
  started = spawn(process.execPath, [MAIN, ...args], { env: { ...process.env, ...NO_AWS } });
  return started;
};

describe('the quorate command', () => {
  it('runs from the checkout, and reports the result in its exit code', () => {
    // npx would run `prepare`, which builds lib/ again. A checkout runs its source and does not need that.
    const env = { ...process.env, npm_config_ignore_scripts: 'true' };
    const check = (file: string) => spawnSync('npx', ['quorate', 'check', file], { encoding: 'utf8', env });

    const valid = check('fleets.example.yml');
    const invalid = check('package.json');

    expect([valid.status, valid.stdout]).toEqual([0, expect.stringContaining('is fine: 1 fleet')]);
    expect([invalid.status, invalid.stderr]).toEqual([1, expect.stringContaining('unknown field')]);
  });

  it('runs watch, takes no action while AWS is unreachable, and releases the lease on SIGTERM', async () => {
    const path = newFile();
    const child = start('watch', '--fleets', FLEETS, '--store', `file:${path}`);
    const lines = createInterface({ input: child.stdout as NodeJS.ReadableStream });

    const [line] = (await once(lines, 'line')) as [string];
    child.kill('SIGTERM');
    const [exit] = (await once(child, 'exit')) as [number | null];

    expect(JSON.parse(line)).toMatchObject({ fleet: 'api', mode: 'shadow', cluster: 'Unknown' });
    expect(exit).toBe(0);
    const store = createFileStore(path);
    const row = await store.load('api');
    store.close();
    expect(row.version).toBeGreaterThan(0);
    expect(row.lease).toBeNull();
    expect(inFlightOf(row.state!)).toBeNull();
  });

  it('does not start with an invalid fleets file', async () => {
    const path = newFile();
    const child = start('watch', '--fleets', newFile('fleets: {}'), '--store', `file:${path}`);

    const [exit] = (await once(child, 'exit')) as [number | null];

    expect(exit).toBe(2);
    expect(existsSync(path)).toBe(false);
  });
});
