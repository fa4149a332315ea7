/** What an on-call engineer gets in a story: the messages, and the output of `status`. */
import { kindOfMoment, type SeenMessage, type SeenStatus } from '../../../lab/user-judge/view.ts';
import { statusLines } from '../../../src/cli/inspect/status-lines.ts';
import { processTerminal } from '../../../src/cli/shared/terminal.ts';
import type { Row, TickReport } from '../../../src/controller/ports.ts';
import { statusBriefingOf } from '../../../src/views/briefing/briefing.ts';
import { writeMessage } from '../../../src/views/message.ts';
import { statusOf } from '../../../src/views/status.ts';

const FLAGS = '--fleet api';
const TERMINAL = { ...processTerminal, colours: false };
/** How often `status` is read while requests fail, and otherwise.  */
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
    // A story may run an earlier version, whose messages name no problems.
    const problems = Object.hasOwn(message, 'problems') ? message.problems : [];
    const { subject, text, briefing } = writeMessage(report, { ...message, problems }, FLAGS);
    this.messages.push({ atMs, kind, subject, text, briefing: briefing! });
    // An operator may have paused Quorate during the tick, so the status is that of the pause which the tick has read.
    this.#readStatus(atMs, { ...this.#row(), pause: message.pause }, { isAfterMessage: true });
  }

  /** Call this whenever time has passed. */
  watch(atMs: number, areRequestsFailing: boolean): void {
    const lastMs = this.statuses.at(-1)?.atMs ?? -Infinity;
    if (atMs - lastMs >= (areRequestsFailing ? IN_OUTAGE_EVERY_MS : OTHERWISE_EVERY_MS))
      this.#readStatus(atMs, this.#row());
  }

  #readStatus(atMs: number, row: Row, more: Pick<SeenStatus, 'isAfterMessage'> = {}): void {
    const status = statusOf('api', row, atMs);
    this.statuses.push({
      ...more,
      atMs,
      briefing: statusBriefingOf(status),
      get text() {
        return statusLines(status, FLAGS, TERMINAL).join('\n');
      },
    });
  }
}
