/** The record of every API call of a run: its caller, request and response. */
import { appendFileSync } from 'node:fs';

export interface JournalEntry {
  readonly atMs: number;
  /** The caller: a function's name, `lab`, or the access key of any other caller. */
  readonly who: string;
  readonly service: string;
  readonly action: string;
  /** The call's parameters, shortened for readability. */
  readonly parameters: string;
  /** The HTTP status, or `null` if an injected fault dropped the response. */
  readonly status: number | null;
  /** AWS error code. */
  readonly code: string | null;
  readonly ms: number;
  /** The injected fault that affected the call, if any. */
  readonly fault: string | null;
}

export interface JournalQuery {
  readonly who?: string;
  readonly service?: string;
  readonly action?: string;
  readonly code?: string;
  /** Matched against the call's parameters. */
  readonly about?: RegExp;
}

export interface Journal {
  record: (entry: JournalEntry) => void;
  /** Oldest first. */
  find: (query?: JournalQuery) => readonly JournalEntry[];
}

const PARAMETERS_LENGTH_MAX = 600;

export const shorten = (parameters: object): string => {
  const text = JSON.stringify(parameters);
  if (text.length <= PARAMETERS_LENGTH_MAX) return text;
  return `${text.slice(0, PARAMETERS_LENGTH_MAX)}... (${text.length})`;
};

/** @param file the file that receives one JSON line per call. If `null`, the journal is kept in memory only. */
export const createJournal = (file: string | null): Journal => {
  const entries: JournalEntry[] = [];
  return {
    record: (entry) => {
      entries.push(entry);
      if (file !== null) appendFileSync(file, `${JSON.stringify(entry)}\n`);
    },
    find: (query = {}) => {
      const { who, service, action, code, about } = query;
      return entries.filter(
        (entry) =>
          (who ?? entry.who) === entry.who &&
          (service ?? entry.service) === entry.service &&
          (action ?? entry.action) === entry.action &&
          (code ?? entry.code) === entry.code &&
          (about === undefined || about.test(entry.parameters)),
      );
    },
  };
};
