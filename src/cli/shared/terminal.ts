/** Where a command writes, and what its end means. */
import { createInterface } from 'node:readline/promises';
import { styleText } from 'node:util';
import { isCi } from '../../config/settings.ts';
import type { Verdict } from '../../views/verdict.ts';

export const EXIT = {
  fine: 0,
  /** The fleet is not well, or what was asked is refused. */
  unhealthy: 1,
  usage: 2,
  /** It cannot be told: the store is out of reach, nothing is known, or no function watches. */
  unknown: 3,
} as const;
export type Exit = (typeof EXIT)[keyof typeof EXIT];

export const exitOf = (verdict: Verdict): Exit => EXIT[verdict];

export interface Terminal {
  readonly out: (line: string) => void;
  readonly error: (line: string) => void;
  readonly colours: boolean;
  /** Programs read it, and no person. */
  readonly isJson?: boolean;
  /** The command runs in a CI job. */
  readonly isCi?: boolean;
  readonly nowMs: () => number;
  /** Asks the person and returns the typed answer; `null` without a terminal, as in a pipe. */
  readonly ask: ((question: string, signal: AbortSignal) => Promise<string>) | null;
}

/** A terminal while a command runs. */
export interface Session extends Terminal {
  /** The person has seen enough: it ends the waiting, not what was begun. */
  readonly signal: AbortSignal;
}

const ask = async (question: string, signal: AbortSignal): Promise<string> => {
  // Not on stdout: that is for the answer.
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return await lines.question(question, { signal });
  } finally {
    lines.close();
  }
};

export const processTerminal: Terminal = {
  out: (line) => void process.stdout.write(`${line}\n`),
  error: (line) => void process.stderr.write(`${line}\n`),
  // `hasColors` honours NO_COLOR and FORCE_COLOR.
  colours: process.stdout.isTTY && process.stdout.hasColors(),
  isCi: isCi(),
  nowMs: () => Date.now(),
  ask: process.stdin.isTTY && process.stderr.isTTY ? ask : null,
};

export type Colour = 'green' | 'yellow' | 'red' | 'bold' | 'dim';

/** Colour says nothing that the words do not say. */
export const paint = ({ colours }: Terminal, colour: Colour, text: string): string =>
  colours ? styleText(colour, text, { validateStream: false }) : text;
