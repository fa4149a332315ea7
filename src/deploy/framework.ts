/** Runs the Serverless Framework (osls), which builds the template from serverless.yml and deploys it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { QuorateError } from '../controller/errors.ts';
import { remedyFor } from './remedies.ts';

/** The framework is next to Quorate in node_modules, or nested inside Quorate if the team has installed another one. */
const frameworkPath = (): string => {
  const manifest = createRequire(import.meta.url).resolve('serverless/package.json');
  return join(dirname(manifest), 'bin/serverless.js');
};

export interface FrameworkOptions {
  /** The folder that contains serverless.yml. */
  readonly folder: string;
  readonly signal?: AbortSignal;
  /** Streams the framework's output to stderr. */
  readonly isVerbose?: boolean;
}

/**
 * @returns the framework's output
 * @throws QuorateError with the reason and a remedy, in one sentence
 */
export const runFramework = async (
  args: readonly string[],
  { folder, signal, isVerbose = false }: FrameworkOptions,
): Promise<string> => {
  const child = spawn(process.execPath, [frameworkPath(), ...args], {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'pipe'],
    ...(signal === undefined ? {} : { signal }),
  });
  const chunks: Buffer[] = [];
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      if (isVerbose) process.stderr.write(chunk);
    });
  }
  const command = `serverless ${args[0]}`;
  try {
    await once(child, 'close');
  } catch (error) {
    throw new QuorateError(`${command} was ended`, { cause: error });
  }
  const output = Buffer.concat(chunks).toString();
  if (child.exitCode !== 0) throw new QuorateError(reasonIn(output, command));
  return output;
};

/**
 * Extracts the reason for a failure from the Serverless Framework's output. The framework prints its version and some
 * links first, and the reason after the line `Error:`.
 */
const reasonIn = (output: string, command: string): string => {
  const errorText = output.split(/^\s*(?:✖ )?Error:?\s*$/m).at(-1) ?? output;
  const lines = errorText.split('\n').map((line) => line.trim());
  const [first = `${command} ended without a word`, second] = lines.filter((line) => line !== '');
  // After a heading that ends in "errored with:", the framework lists the same error once for each setting that it
  // affects. Only the first entry is used.
  const isHeading = first.endsWith('errored with:') && second !== undefined;
  return remedyFor(isHeading ? second.replace(/^- Cannot resolve [^:]*: |,$/g, '') : first);
};
