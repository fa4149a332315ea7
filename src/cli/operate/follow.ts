/** Polls an accepted command until it completes. Progress goes to stderr, one line per change. */
import { type ApiRefusal, refusal } from '../../api/reply.ts';
import { isRetire } from '../../controller/previous-release.ts';
import { CommandsReport, type CommandView, type EvictionView, type FailoverView } from '../../views/commands.ts';
import { parseReport } from '../shared/backend.ts';
import type { Backend } from '../shared/deployed.ts';
import { type Session, sleep } from '../shared/terminal.ts';

interface FollowOptions {
  readonly fleet: string;
  readonly requestId: string;
  readonly terminal: Session;
}

export type CommandCompletion =
  | {
      readonly ok: true;
      readonly answer: 'done';
      readonly requestId: string;
      readonly message: string;
    }
  | ApiRefusal;

const POLL_MS = 2_000;
/**
 * The CLI gives up after this many failed polls in a row. They take a minute, which is long enough for three Lambda
 * invocations to have responded.
 */
const FAILURES_MAX = 30;
/**
 * If the controller's last tick is older than this, two scheduled invocations have been missed. No function is then
 * executing the command, so the CLI stops waiting.
 */
const STALE_MS = 150_000;

export const follow = async (
  backend: Pick<Backend, 'ask'>,
  { fleet, requestId, terminal }: FollowOptions,
): Promise<CommandCompletion> => {
  const { signal } = terminal;
  const printedLines = new Set<string>();
  let failures = 0;
  while (!signal.aborted) {
    const reply = parseReport(await backend.ask({ kind: 'orders', fleet }), CommandsReport);
    failures = reply.ok ? 0 : failures + 1;
    const lines = reply.ok ? progressOf(reply.report, requestId) : [`waiting: ${reply.message}`];
    for (const line of lines.filter((each) => !printedLines.has(each))) terminal.error(line);
    for (const line of lines) printedLines.add(line);
    const end = reply.ok ? completionOf(reply.report, requestId, terminal.nowMs()) : null;
    if (end !== null) return end;
    if (!reply.ok && failures >= FAILURES_MAX)
      return { ...reply, message: `${reply.message}. The action continues: see npx --no-install quorate status` };
    await sleep(terminal, POLL_MS);
  }
  return refusal('unknown', 'stopped waiting: the action continues, see npx --no-install quorate status');
};

const progressOf = (report: CommandsReport, requestId: string): readonly string[] => {
  const { orders, failover } = report;
  const command = orders.find(({ id }) => id === requestId);
  // The result of a command that has ended is printed by the caller.
  if (command === undefined || command.status === 'done' || command.status === 'refused') return [];
  if (failover !== null && failover.orderId === requestId) return [failoverLine(failover)];
  const restart = report.restarts.find(({ instanceId }) => instanceId === command.instanceId);
  const quarantine = report.quarantines.find(({ instanceId }) => instanceId === command.instanceId);
  if (quarantine !== undefined && command.status === 'accepted') return [`${command.kind}: ${quarantine.words}`];
  if (restart !== undefined) return [restart.words];
  const eviction = report.evictions.find(({ instanceId }) => instanceId === command.instanceId);
  return eviction === undefined ? [`${command.status}: ${command.detail}`] : evictionProgressLines(eviction);
};

const failoverLine = ({ words, undoneFor }: FailoverView): string =>
  `failover: ${words}${undoneFor === null ? '' : `, because ${undoneFor}`}`;

const evictionProgressLines = ({ isOut, rungs }: EvictionView): readonly string[] => [
  ...rungs.map(({ rung, outcome, detail }) => {
    const words = detail === '' ? outcome : `${outcome}: ${detail}`;
    return `eviction: ${rung} ${words}`;
  }),
  ...(isOut ? [`eviction: removed from all member lists`] : []),
];

const completionOf = (report: CommandsReport, requestId: string, nowMs: number): CommandCompletion | null => {
  const { orders, retirement, failover, lastTickMs } = report;
  const command: CommandView | undefined = orders.find(({ id }) => id === requestId);
  if (command === undefined) {
    return refusal('unknown', `nothing is known of request ${requestId} any more`);
  }
  if (command.status === 'done') {
    return { ok: true, answer: 'done', requestId, message: command.detail };
  }
  if (command.status === 'refused') return refusal('refused', command.detail);
  if (lastTickMs !== null && nowMs - lastTickMs > STALE_MS) {
    return refusal('unknown', 'the fleet is no longer monitored: see npx --no-install quorate status');
  }
  const isInProgress =
    command.instanceId === null
      ? failover?.orderId === requestId
      : [...report.evictions, ...report.restarts, ...report.quarantines, retirement].some(
          (each) => each?.instanceId === command.instanceId,
        );
  return command.status === 'waiting' || isRetire(command) || isInProgress
    ? null
    : refusal('unknown', 'the action is no longer in progress: see npx --no-install quorate explain');
};
