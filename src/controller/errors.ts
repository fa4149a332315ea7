/** The errors that callers distinguish. Every other failure is returned as a value (see controller/ports.ts). */

import { printable } from '../text/printable.ts';

export class QuorateError extends Error {
  override readonly name: string = 'QuorateError';
}

/** The store did not respond, or its response was lost. The loop takes no action and reports that. */
export class StoreUnavailable extends QuorateError {
  override readonly name = 'StoreUnavailable';
}

/** The row exists but is corrupt or was written by a newer version. The loop takes no action and never overwrites it. */
export class StateUnreadable extends QuorateError {
  override readonly name = 'StateUnreadable';
}

/** One problem in a file or in the environment. */
export interface ConfigProblem {
  readonly file: string;
  /** The line number, from 1. `null`: the problem concerns the whole file. */
  readonly line: number | null;
  /** The dotted path of the field. `null`: the problem concerns the whole file. */
  readonly path: string | null;
  /** What was found, and what is allowed. */
  readonly message: string;
}

/** A fleets file or the environment is invalid, so nothing starts. The message has one line per problem. */
export class ConfigInvalid extends QuorateError {
  override readonly name = 'ConfigInvalid';
  readonly problems: readonly ConfigProblem[];
  constructor(problems: readonly ConfigProblem[]) {
    super(problems.map(problemLine).join('\n'));
    this.problems = problems;
  }
}

/** Creates the error for a problem that concerns a whole file. */
export const fileInvalid = (file: string, message: string): ConfigInvalid =>
  new ConfigInvalid([{ file, line: null, path: null, message }]);

/** Formats a problem as `file:line: path: message`. */
export const problemLine = ({ file, line, path, message }: ConfigProblem): string => {
  const where = line === null ? file : `${file}:${line}`;
  return printable([where, ...(path === null ? [] : [path]), message].join(': '));
};
