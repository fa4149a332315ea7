/** What an on-call engineer gets in a story: the messages, and the output of `status`. */
import { kindOfMoment, type SeenMessage, type SeenStatus } from '../../../lab/user-judge/view.ts';
import { statusLines } from '../../../src/cli/inspect/status-lines.ts';
import { processTerminal } from '../../../src/cli/shared/terminal.ts';
import type { Row, TickReport } from '../../../src/controller/ports.ts';
import { writeMessage } from '../../../src/views/message.ts';
import { statusOf } from '../../../src/views/status.ts';

const FLAGS = '--fleet api';
const TERMINAL = { ...processTerminal, colours: false };
/** How often `status` is read while requests fail, and otherwise. Each reading costs about as much CPU as a tick. */
const IN_OUTAGE_EVERY_MS = 2_000;
const OTHERWISE_EVERY_MS = 15_000;

export class OnCall {
  readonly messages: SeenMessage[] = [];
  readonly statuses: SeenStatus[] = [];
  readonly #row: () => Row;

  constructor(row: () => Row) {
    this.#row = row;
  }

  /** Whether the last message, ignoring reminders, left an incident open. */
  get isIncidentOpen(): boolean {
    const last = this.messages.findLast(({ kind }) => kind !== 'reminder');
    return last !== undefined && last.kind !== 'closing';
  }

  receive(report: TickReport, atMs: number): void {
    const { message } = report;
    if (message === undefined) return;
    const kind = kindOfMoment(message.moment);
    this.messages.push({ atMs, kind, ...writeMessage(report, message, FLAGS) });
    this.#readStatus(atMs);
  }

  /** Call this whenever time has passed. */
  watch(atMs: number, areRequestsFailing: boolean): void {
    const lastMs = this.statuses.at(-1)?.atMs ?? -Infinity;
    if (atMs - lastMs >= (areRequestsFailing ? IN_OUTAGE_EVERY_MS : OTHERWISE_EVERY_MS)) this.#readStatus(atMs);
  }

  #readStatus(atMs: number): void {
    const lines = statusLines(statusOf('api', this.#row(), atMs), FLAGS, TERMINAL);
    this.statuses.push({ atMs, text: lines.join('\n') });
  }
}
