/** Records the commands of a test as an operator sees them, for comparison with a golden file. */

import { copyFileSync, mkdirSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { join } from 'node:path';
import { beforeEach, vi } from 'vitest';
import type { Terminal } from '../../../src/cli/shared/terminal.ts';
import { FLEETS, FOLDER, newFile, quorateAt, type Ran } from './cli.ts';

/** The operator who runs every recorded command. */
export const OPERATOR = 'ops@desk';

interface Recorder {
  readonly quorate: (...args: readonly string[]) => Promise<Ran>;
  /** Like `quorate`, with an operator at the terminal who types `answer`. */
  readonly quorateAsked: (answer: string, ...args: readonly string[]) => Promise<Ran>;
  /** Names the case that the next commands show. */
  readonly heading: (name: string) => void;
  /** The test's commands so far, each with its output and its exit code. Lines on stderr begin with `2>`. */
  readonly transcript: () => string;
}

/** Progress lines are left out, because they appear whenever a busy machine takes two seconds to answer. */
const PROGRESS = /^2> waiting for .*, \d+ s so far$/;

/**
 * Runs each test of a file as `OPERATOR`, in a folder whose `fleets.yml` defines the fleet `api`. Output wraps at 80
 * columns, so the length of a real user name or path would move the line breaks.
 * @param own replaces parts of the terminal, such as its clock
 */
export const useTranscript = (own: Partial<Terminal> = {}): Recorder => {
  let lines: string[] = [];
  beforeEach(() => {
    lines = [];
  });
  beforeEach(enterRepository);
  beforeEach(signIn);

  const record = async (answer: string | null, args: readonly string[]): Promise<Ran> => {
    const [out, error]: [string[], string[]] = [[], []];
    const printTo = (stream: string[], mark: string) => (text: string) => {
      stream.push(text);
      lines.push(...text.split('\n').map((line) => `${mark}${line}`.trimEnd()));
    };
    const ask = async (question: string): Promise<string> => {
      lines.push(`2> ${question}${answer?.trim()}`.trimEnd());
      return await Promise.resolve(answer ?? '');
    };
    lines.push(['$ quorate', ...args.map(quoted)].join(' '));
    const terminal = { out: printTo(out, ''), error: printTo(error, '2> '), ask: answer === null ? null : ask };
    const { exit } = await quorateAt({ ...terminal, ...own }, args);
    lines.push(`[exit ${exit}]`, '');
    return { exit, out: out.join('\n'), error: error.join('\n') };
  };

  return {
    quorate: async (...args) => await record(null, args),
    quorateAsked: async (answer, ...args) => await record(answer, args),
    heading: (name) => void lines.push(`# ${name}`),
    transcript: () => withPlaceholders(lines.filter((line) => !PROGRESS.test(line)).join('\n')),
  };
};

/** @returns the teardown function */
const enterRepository = (): (() => void) => {
  const [before, folder] = [process.cwd(), newFile()];
  mkdirSync(folder);
  copyFileSync(FLEETS, join(folder, 'fleets.yml'));
  process.chdir(folder);
  return () => process.chdir(before);
};

/** @returns the teardown function */
const signIn = (): (() => void) => {
  const spies = [
    vi.spyOn(os, 'userInfo').mockReturnValue({ username: 'ops', uid: 1, gid: 1, shell: null, homedir: '' }),
    vi.spyOn(os, 'hostname').mockReturnValue('desk'),
  ];
  // The product imports these functions by name, and a named import sees a spy only after this call.
  syncBuiltinESMExports();
  return () => {
    for (const spy of spies) spy.mockRestore();
    syncBuiltinESMExports();
  };
};

const quoted = (arg: string): string => {
  const word = withPlaceholders(arg);
  return /^[\w:=,./-]+$/.test(word) ? word : JSON.stringify(word);
};

/** Replaces what differs between runs: the paths of `newFile`, and generated request ids. */
const withPlaceholders = (text: string): string =>
  text
    .replaceAll(FOLDER, 'FOLDER')
    .replaceAll(/FOLDER[/\\]\d+/g, 'FILE')
    .replaceAll(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, 'UUID');
