/** A stand-in for the CLI that a sandbox installs, whose commands the test answers. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { type CapabilityName, type Check, capabilityOf, verdictOf } from '../../../src/doctor/report.ts';
import { listen } from '../aws/listen.ts';

export interface Printed {
  /** An object is printed as JSON. */
  readonly out?: string | object;
  readonly error?: string;
  readonly exit?: number;
}

const EXECUTABLE = 'node_modules/quorate/bin/quorate.js';

export const doctorReportOf = (name: CapabilityName, ...checks: readonly Check[]): object => {
  const capabilities = [capabilityOf(name, checks)];
  return {
    fleet: 'f',
    atMs: 0,
    tookMs: 1,
    mode: 'act',
    verdict: verdictOf(capabilities),
    incident: null,
    capabilities,
  };
};

export const startStandIn = async (answer: (args: readonly string[]) => Printed | undefined) => {
  const commands: string[] = [];
  const server = createServer((request, response) => {
    void json(request).then((args) => {
      commands.push((args as string[])[0] ?? '');
      const { out = '', ...rest } = answer(args as string[]) ?? {};
      return response.end(JSON.stringify({ ...rest, out: typeof out === 'string' ? out : JSON.stringify(out) }));
    });
  });
  onTestFinished(() => server.close().closeAllConnections());
  const program = `const args = process.argv.slice(2);
if (args[0] === 'init') require('node:fs').writeFileSync('fleets.yml', 'fleets: {}');
fetch('http://127.0.0.1:${await listen(server)}', { method: 'POST', body: JSON.stringify(args) })
  .then((response) => response.json())
  .then(({ out, error = '', exit = 0 }) => {
    process.stdout.write(out);
    process.stderr.write(error);
    process.exitCode = exit;
  });`;
  return {
    commands,
    install: (folder: string): void => {
      mkdirSync(dirname(join(folder, EXECUTABLE)), { recursive: true });
      writeFileSync(join(folder, EXECUTABLE), program);
    },
    /** @returns the variables with which a run installs the stand-in, which saves the minute that npm takes */
    replaceNpm: (home: string): Record<string, string> => {
      const [npm, preload] = [join(home, 'npm.cjs'), join(home, 'preload.cjs')];
      writeFileSync(
        npm,
        `const fs = require('node:fs');
fs.mkdirSync('${dirname(EXECUTABLE)}', { recursive: true });
fs.writeFileSync('${EXECUTABLE}', ${JSON.stringify(program)});`,
      );
      writeFileSync(preload, `process.env.npm_execpath = ${JSON.stringify(npm)};`);
      return { npm_config_node_options: `--require ${preload}` };
    },
  };
};
