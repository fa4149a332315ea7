#!/usr/bin/env node
/** Entry point of the `quorate` command. Node runs this file directly, without a build. */
import { enableCompileCache } from 'node:module';
import { homedir } from 'node:os';
import { join } from 'node:path';

// Node's compile cache is enabled because compilation takes half the run time of a short command. The cache is kept in
// the home folder, because other users can write to its default location.
enableCompileCache(join(homedir(), '.cache/quorate'));
const { run } = await import('./program.ts');
const { processTerminal } = await import('./shared/terminal.ts');

// A closed pipe (`| head`) is not an error.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit();
});
const shutdown = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  // Only the first signal is handled: a second one terminates the process immediately.
  process.once(signal, () => shutdown.abort());
}
process.exitCode = await run(process.argv.slice(2), processTerminal, shutdown.signal);
