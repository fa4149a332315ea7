/**
 * `quorate restart --all`: restarts the members in turn. The loop runs here, and the controller knows only one ordinary
 * restart at a time. So an interruption leaves nothing behind but the restart in progress, which the controller finishes.
 */
import { randomUUID } from 'node:crypto';
import * as v from 'valibot';
import { type ApiRefusal, refusal } from '../../api/reply.ts';
import { Reason, RequestId } from '../../api/text-fields.ts';
import { quorateCommand, shell } from '../../core/shell.ts';
import { span } from '../../text/span.ts';
import { final, pending, Readiness } from '../../views/readiness.ts';
import { printResult } from '../shared/answer.ts';
import { type BackendOptions, openBackend, parseCommandReply, parseReport } from '../shared/backend.ts';
import { caller } from '../shared/caller.ts';
import type { Backend } from '../shared/deployed.ts';
import { labelled } from '../shared/layout.ts';
import { chooseFleetName, flagsOf, WrongUsage } from '../shared/options.ts';
import { printRefusal } from '../shared/refusal.ts';
import { targetSuffix } from '../shared/target.ts';
import { EXIT, type Exit, exitOf, paint, type Session, sleep } from '../shared/terminal.ts';
import { DEFAULT_WAIT, type ReadinessReading, untilReady } from '../shared/until-ready.ts';
import { follow } from './follow.ts';
import { refusalBeforePrompt } from './refused-anyway.ts';
import { type ActionOptions, assertValid, confirm, DECISION_TIMEOUT_MS } from './send-command.ts';

/** The part of the deployed version's status that the loop needs. */
const Status = v.object({
  lastTickMs: v.nullable(v.number()),
  readiness: Readiness,
  mode: v.nullable(v.string()),
  pause: v.nullable(v.object({ by: v.string() })),
  kept: v.array(v.object({ reason: v.string() })),
  nodes: v.array(v.object({ instanceId: v.string(), condition: v.string(), isMaster: v.boolean() })),
  evictions: v.array(v.object({ instanceId: v.string() })),
  restarts: v.array(v.object({ instanceId: v.string(), orderId: v.nullable(v.string()), phase: v.string() })),
});
type Status = v.InferOutput<typeof Status>;

interface Round {
  readonly backend: Backend;
  readonly terminal: Session;
  readonly fleet: string;
  readonly reason: string;
  /** Each restart gets a request id of its own, which begins with this one. */
  readonly requestId: string;
  readonly restarted: string[];
  readonly remaining: string[];
}

const SUFFIX_LENGTH = 9;
const REQUEST_ID_MAX = 64 - SUFFIX_LENGTH;
/** The pause before a command that met a passing block is repeated. */
const RETRY_MS = 5_000;
/** The conditions that a member passes through on its way back, or has while no prober sees it. */
const NOT_FAILED: readonly string[] = ['Healthy', 'Starting', 'Unknown'];

const CONSEQUENCE =
  'stops each member gracefully and starts it again, one at a time. If a member does not come back, or fails within the next hour, its instance is replaced';

export const restartAll = async (options: ActionOptions, terminal: Session): Promise<Exit> => {
  const { reason, requestId = randomUUID() } = options;
  const fleet = chooseFleetName(options);
  if (!options.wait) throw new WrongUsage('--all cannot be used with --no-wait, because this command runs the loop');
  assertValid(Reason, reason);
  assertValid(RequestId, requestId);
  if (requestId.length > REQUEST_ID_MAX)
    throw new WrongUsage(`with --all, a request id has at most ${REQUEST_ID_MAX} characters`);
  const refused = await refusalBeforePrompt(fleet, options, terminal);
  if (refused !== null) return printRefusal(refused, terminal);
  const what = `restart all members of fleet ${fleet}${targetSuffix(options.target)}`;
  if (!(await confirm(what, CONSEQUENCE, { name: fleet, options, terminal })))
    return printRefusal(refusal('refused', 'not confirmed'), terminal);
  terminal.error(`asking to ${what}, request id ${requestId}`);
  const beganAtMs = terminal.nowMs();
  const backend = await openBackend(options, terminal);
  const round: Round = { backend, terminal, fleet, reason, requestId, restarted: [], remaining: [] };
  const failure = await restartInTurn(round).finally(backend.close);
  const { restarted, remaining } = round;
  const progress = { requestId, restarted, remaining };
  if (failure === null) {
    const message = `restarted ${restarted.length} members in ${span(terminal.nowMs() - beganAtMs)}; backups are in sync`;
    printResult({ ok: true, answer: 'done', message, ...progress }, terminal, () => [
      `${paint(terminal, 'green', 'done')}: ${message}`,
    ]);
    return EXIT.fine;
  }
  const total = restarted.length + remaining.length;
  if (total > 0 && terminal.isJson !== true) {
    const again = shell`restart --all --request-id ${requestId} --reason ${reason}`;
    terminal.error(
      `restarted ${restarted.length} of ${total} members${total > restarted.length ? `, but not ${remaining.join(', ')}` : ''}`,
    );
    if (remaining.length > 0)
      terminal.error(`to continue within an hour: ${quorateCommand(again, flagsOf(fleet, options))}`);
  }
  return printRefusal({ ...failure, ...progress }, terminal);
};

/** Moves the members from `remaining` to `restarted`. @returns why the loop stopped early */
const restartInTurn = async (round: Round): Promise<ApiRefusal | null> => {
  const { terminal, requestId, restarted, remaining } = round;
  let status = await untilSafe(round);
  if ('ok' in status) return status;
  const { restarts } = status;
  for (const id of orderOf(status)) {
    const isDone = restarts.some(
      ({ instanceId, orderId, phase }) =>
        instanceId === id && phase === 'rejoined' && orderId?.slice(0, -SUFFIX_LENGTH) === requestId,
    );
    (isDone ? restarted : remaining).push(id);
  }
  let refusedSinceMs: number | null = null;
  for (let id = remaining[0]; id !== undefined; id = remaining[0]) {
    if (!orderOf(status).includes(id)) {
      terminal.error(`skipping ${remaining.shift()}, which has left the fleet`);
      continue;
    }
    terminal.error(`[${restarted.length + 1}/${restarted.length + remaining.length}] ${id}`);
    const failure = await restartOne(round, id);
    if (failure === null) {
      restarted.push(...remaining.splice(0, 1));
      refusedSinceMs = null;
    } else {
      refusedSinceMs ??= terminal.nowMs();
      if (failure.willPass !== true || terminal.nowMs() - refusedSinceMs >= DEFAULT_WAIT.ms)
        return refusal(failure.why, `${id}: ${failure.message}`);
      terminal.error(`waiting: ${failure.message}`);
      await sleep(terminal, RETRY_MS);
    }
    status = await untilSafe(round);
    if ('ok' in status) return status;
  }
  return null;
};

/** The master goes last, so that its role moves only once. */
const orderOf = ({ nodes, evictions }: Status): readonly string[] =>
  nodes
    .filter(({ instanceId }) => evictions.every((each) => each.instanceId !== instanceId))
    .toSorted((a, b) => Number(a.isMaster) - Number(b.isMaster) || a.instanceId.localeCompare(b.instanceId))
    .map(({ instanceId }) => instanceId);

const restartOne = async (round: Round, instanceId: string): Promise<ApiRefusal | null> => {
  const { backend, terminal, fleet, reason } = round;
  if (terminal.signal.aborted) return refusal('unknown', 'stopped before its restart');
  // A refusal is stored under its request id, so each attempt needs a new one.
  const requestId = `${round.requestId}.${randomUUID().slice(0, SUFFIX_LENGTH - 1)}`;
  const command = { kind: 'restart', fleet, instanceId, reason, by: caller(), requestId, onlyIfHealthy: true } as const;
  const context = { untilMs: terminal.nowMs() + DECISION_TIMEOUT_MS, signal: terminal.signal };
  const reply = parseCommandReply(await backend.order(command, context));
  const end = reply.ok && reply.answer === 'accepted' ? await follow(backend, { fleet, requestId, terminal }) : reply;
  return end.ok ? null : { ...end, message: end.message.replaceAll(requestId, round.requestId) };
};

const untilSafe = async (round: Round): Promise<Status | ApiRefusal> => {
  let last: Status | undefined;
  const read = async (): Promise<ReadinessReading> => {
    const reply = await askStatus(round);
    if ('ok' in reply) {
      // Before the first answer, a failure is more likely a wrong deployment than a passing fault.
      const hasBegun = last !== undefined || round.remaining.length + round.restarted.length > 0;
      return { lastTickMs: null, readiness: (hasBegun ? pending : final)('unknown', reply.message) };
    }
    last = reply;
    const failed = round.restarted.find(
      (id) => !reply.nodes.some(({ instanceId, condition }) => instanceId === id && NOT_FAILED.includes(condition)),
    );
    if (failed !== undefined)
      return { lastTickMs: null, readiness: final('unhealthy', `${failed} has failed after its restart`) };
    const isOver = round.restarted.length > 0 && round.remaining.length === 0;
    return { lastTickMs: reply.lastTickMs, readiness: isOver ? reply.readiness : readinessOf(reply) };
  };
  const { verdict, because, isFinal } = await untilReady(read, DEFAULT_WAIT.ms, round.terminal);
  if (verdict === 'fine' && last !== undefined) return last;
  const message = isFinal ? because : `after ${span(DEFAULT_WAIT.ms)}: ${because}`;
  return refusal(verdict === 'unknown' ? 'unknown' : 'refused', message);
};

const askStatus = async ({ backend, fleet }: Pick<Round, 'backend' | 'fleet'>): Promise<Status | ApiRefusal> => {
  const reply = parseReport(await backend.ask({ kind: 'status', fleet }), Status);
  return reply.ok ? reply.report : reply;
};

/** The controller would refuse a restart in these cases. A kept member would stop the loop only halfway through. */
const readinessOf = ({ readiness, mode, pause, kept: [kept] }: Status): Readiness => {
  if (mode === 'shadow') return final('unhealthy', 'the fleet is in shadow mode');
  if (pause !== null) return final('unhealthy', `the fleet is paused by ${pause.by}`);
  return kept === undefined ? readiness : final('unhealthy', kept.reason);
};

/** `restart --all --dry-run`: the order of the restarts, and whether the first could begin now. */
export const previewRestartAll = async (options: BackendOptions, terminal: Session): Promise<Exit> => {
  const fleet = chooseFleetName(options);
  const backend = await openBackend(options, terminal);
  const status = await askStatus({ backend, fleet }).finally(backend.close);
  if ('ok' in status) return printRefusal(status, terminal);
  const { verdict, because, isFinal } = readinessOf(status);
  const answer = verdict === 'fine' ? 'would begin' : isFinal ? 'would be refused' : 'would wait';
  printResult({ fleet, verdict, because, members: orderOf(status) }, terminal, (shown) => [
    ...labelled('command', `${answer}: ${shown.because}`),
    ...labelled('would do', `restart in turn: ${shown.members.join(', ')}`),
  ]);
  return exitOf(verdict);
};
