/** Polls an accepted command until it completes. Progress goes to stderr, one line per change. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Refusal, refusal } from '../../api/reply.ts';
import { RETAINED_GROUP } from '../../core/model/observed/commands.ts';
import { type FailoverStory, type Flight, type OrderStory, OrdersReport } from '../../views/commands.ts';
import { reportIn } from '../shared/backend.ts';
import type { Backend } from '../shared/deployed.ts';
import type { Session } from '../shared/terminal.ts';

interface Followed {
  readonly fleet: string;
  readonly requestId: string;
  readonly terminal: Session;
}

export type Ended =
  | {
      readonly ok: true;
      readonly answer: 'done';
      readonly requestId: string;
      readonly message: string;
    }
  | Refusal;

const POLL_MS = 2_000;
/** One minute of failed polls, in which three invocations would have responded. */
const FAILURES_MAX = 30;
/** After this long, two scheduled invocations have been missed, so no function is executing the command. */
const STALE_MS = 150_000;

export const follow = async (
  backend: Pick<Backend, 'ask'>,
  { fleet, requestId, terminal }: Followed,
): Promise<Ended> => {
  const { signal } = terminal;
  const told = new Set<string>();
  let failures = 0;
  while (!signal.aborted) {
    const reply = reportIn(await backend.ask({ kind: 'orders', fleet }), OrdersReport);
    failures = reply.ok ? 0 : failures + 1;
    const lines = reply.ok ? progressOf(reply.report, requestId) : [`waiting: ${reply.message}`];
    for (const line of lines.filter((each) => !told.has(each))) terminal.error(line);
    for (const line of lines) told.add(line);
    const end = reply.ok ? endOf(reply.report, requestId, terminal.nowMs()) : null;
    if (end !== null) return end;
    if (!reply.ok && failures >= FAILURES_MAX) return reply;
    await sleep(POLL_MS, undefined, { signal }).catch(() => undefined);
  }
  return refusal('unknown', 'stopped waiting: the action continues, see npx --no-install quorate status');
};

/** A function of an earlier version reports only the newest eviction. */
const evictionsIn = ({ inFlight, evictions }: OrdersReport): readonly Flight[] =>
  evictions.length > 0 || inFlight === null ? evictions : [inFlight];

const progressOf = (report: OrdersReport, requestId: string): readonly string[] => {
  const { orders, failover } = report;
  const order = orders.find(({ id }) => id === requestId);
  if (order === undefined) return [];
  if (failover !== null && failover.orderId === requestId) return [failoverLine(failover)];
  const restart = report.restarts.find(({ instanceId }) => instanceId === order.instanceId);
  if (restart !== undefined) return [restart.words];
  const flight = evictionsIn(report).find(({ instanceId }) => instanceId === order.instanceId);
  return flight === undefined ? [`${order.status}: ${order.detail}`] : flightLines(flight);
};

const failoverLine = ({ fence, words, undoneFor }: FailoverStory): string =>
  `failover ${fence}: ${words}${undoneFor === null ? '' : `, because ${undoneFor}`}`;

const flightLines = ({ fence, isOut, rungs }: Flight): readonly string[] => [
  ...rungs.map(({ rung, outcome, detail }) => {
    const words = detail === '' ? outcome : `${outcome}: ${detail}`;
    return `eviction ${fence}: ${rung} ${words}`;
  }),
  ...(isOut ? [`eviction ${fence}: removed from all member lists`] : []),
];

const endOf = (report: OrdersReport, requestId: string, nowMs: number): Ended | null => {
  const { orders, retirement, failover, lastTickMs } = report;
  const order: OrderStory | undefined = orders.find(({ id }) => id === requestId);
  if (order === undefined) {
    return refusal('unknown', `nothing is known of request ${requestId} any more`);
  }
  if (order.status === 'done') {
    return { ok: true, answer: 'done', requestId, message: order.detail };
  }
  if (order.status === 'refused') return refusal('refused', order.detail);
  if (lastTickMs !== null && nowMs - lastTickMs > STALE_MS) {
    return refusal('unknown', 'the fleet is no longer monitored: see npx --no-install quorate status');
  }
  const isUnderWay =
    order.instanceId === null
      ? failover?.orderId === requestId
      : [...evictionsIn(report), ...report.restarts, retirement].some((each) => each?.instanceId === order.instanceId);
  return order.status === 'waiting' || order.instanceId === RETAINED_GROUP || isUnderWay
    ? null
    : refusal('unknown', 'the action is no longer in progress: see npx --no-install quorate explain');
};
