/**
 * `quorate evict`, `replace`, `restart`, `release`, `failover`, `abort` and `retire`: sends the command to the controller, waits
 * for its decision, and follows the action to completion.
 */

import { randomUUID } from 'node:crypto';
import * as v from 'valibot';
import type { CommandRequest } from '../../api/command.ts';
import { InstanceName, Reason, RequestId } from '../../api/text-fields.ts';
import { quorateCommand } from '../../core/shell.ts';
import { printable } from '../../text/printable.ts';
import { RELEASE_PRICE } from '../../text/quarantine.ts';
import { printProse } from '../shared/answer.ts';
import { type BackendOptions, openBackend, parseCommandReply } from '../shared/backend.ts';
import { caller } from '../shared/caller.ts';
import { chooseFleetName, flagsOf, WrongUsage } from '../shared/options.ts';
import { printRefusal } from '../shared/refusal.ts';
import { targetSuffix } from '../shared/target.ts';
import { EXIT, type Exit, NOTHING_CHANGED, paint, type Session, type Terminal } from '../shared/terminal.ts';
import { expectedLoss } from './expected-loss.ts';
import { follow } from './follow.ts';
import { refusalBeforePrompt } from './refused-anyway.ts';

export interface ActionOptions extends BackendOptions {
  readonly reason: string;
  readonly requestId?: string;
  /** Skips the confirmation. */
  readonly yes?: boolean;
  /** For `failover`: allows the configured session maps to be empty while other maps are not. */
  readonly allowEmptyMaps?: true;
  /** Waits until the action completes. */
  readonly wait: boolean;
}

/**
 * How long a controller that runs on this machine (`--local`) has to decide on the command, unless the CLI waits for
 * completion. The deployed function has the same time to respond.
 */
export const DECISION_TIMEOUT_MS = 25_000;

/** The command and its target instance. `instanceId` is `null` if the command applies to the whole fleet. */
export type ActionRequest =
  | { readonly kind: 'evict' | 'replace' | 'restart' | 'release'; readonly instanceId: string }
  | { readonly kind: 'failover' | 'move' | 'abort' | 'retire'; readonly instanceId: null };

const CONSEQUENCES: Readonly<Record<ActionRequest['kind'], string>> = {
  evict: 'kills its member and replaces its instance, whatever its health',
  replace: 'removes it gracefully once a spare has joined the cluster, or kills it at once if it is unhealthy',
  restart:
    'stops its member, or kills one that is unhealthy, and starts it again. If the member does not come back, the instance is replaced',
  release: `lets Hazelcast merge its entries into the cluster, then stops it and terminates its instance.\nThe price: ${RELEASE_PRICE}`,
  failover: 'routes all traffic to a new cluster, or rebuilds it in place; --dry-run shows which',
  move: 'routes all traffic to a new cluster in the standby group, and retires this one',
  abort: 'rolls back the failover in progress',
  retire:
    'terminates the group that was kept running after the last failover. All data that only its members hold is destroyed; quorate status says what that may be',
};

const RELEASE_TAKES = 'this can take many minutes, and continues if you stop waiting';

const verbOf = ({ kind, instanceId }: ActionRequest): string =>
  instanceId === null ? FLEET_ACTION_VERBS[kind] : `${kind} ${instanceId}`;

const FLEET_ACTION_VERBS: Readonly<Record<'failover' | 'move' | 'abort' | 'retire', string>> = {
  failover: 'fail over',
  move: 'switch over to the standby group',
  abort: 'abort the failover in progress',
  retire: 'retire the previous group',
};

export const sendCommand = async (request: ActionRequest, options: ActionOptions, terminal: Session): Promise<Exit> => {
  const { reason, requestId = randomUUID() } = options;
  const fleet = chooseFleetName(options);
  const { instanceId } = request;
  if (instanceId !== null) assertValid(InstanceName, instanceId);
  assertValid(Reason, reason);
  assertValid(RequestId, requestId);
  // These two only end an earlier failover, so the controller has other rules for them.
  const isAlwaysDecided = request.kind === 'abort' || request.kind === 'retire';
  const refused = isAlwaysDecided ? null : await refusalBeforePrompt(fleet, options, terminal);
  if (refused !== null) return printRefusal(refused, terminal);
  const verb = verbOf(request);
  const where = targetSuffix(options.target);
  const what = `${verb}${instanceId === null ? ':' : ' of'} fleet ${fleet}${where}`;
  const name = instanceId ?? fleet;
  const willPrompt = options.yes !== true && terminal.ask !== null;
  const loss = willPrompt ? await expectedLoss(request, { ...options, fleet }, terminal) : null;
  const consequence =
    loss === null ? CONSEQUENCES[request.kind] : `${CONSEQUENCES[request.kind]}.\nExpected loss: ${loss}`;
  const confirmed = await confirm(what, consequence, { name, options, terminal });
  if (!confirmed) {
    return printRefusal({ ok: false, why: 'refused', message: 'not confirmed' }, terminal);
  }
  terminal.error(`asking fleet ${fleet}${where} to ${verb}, request id ${requestId}`);
  const backend = await openBackend(options, terminal);
  try {
    const { allowEmptyMaps } = options;
    const command = {
      ...commandOf(request, { fleet, reason, by: caller(), requestId }),
      ...(allowEmptyMaps && { allowEmptyMaps }),
    };
    // With `--local`, the controller runs in this process. Unless `--no-wait` is given, it gets no deadline, because
    // there may be no deployed function to finish an eviction that it has begun.
    const runsLocally = options.local === true && options.wait;
    const untilMs = runsLocally ? Number.MAX_SAFE_INTEGER : Date.now() + DECISION_TIMEOUT_MS;
    const reply = parseCommandReply(await backend.order(command, { untilMs, signal: terminal.signal }));
    if (!reply.ok) {
      const wait = reply.willPass
        ? `. To wait for that: ${quorateCommand('status --wait', flagsOf(fleet, options))}`
        : '';
      return printRefusal({ ...reply, message: `${reply.message}${wait}` }, terminal);
    }
    const { answer, message } = reply;
    if (answer === 'done' || !options.wait) {
      const exit = printSuccess({ ok: true, answer, requestId, message }, terminal);
      if (answer === 'accepted') terminal.error(`progress: ${quorateCommand('status', flagsOf(fleet, options))}`);
      return exit;
    }
    terminal.error(`accepted: ${message}`);
    if (request.kind === 'release') terminal.error(RELEASE_TAKES);
    const end = await follow(backend, { fleet, requestId, terminal });
    return end.ok ? printSuccess(end, terminal) : printRefusal(end, terminal);
  } finally {
    backend.close();
  }
};

const commandOf = (
  request: ActionRequest,
  common: Readonly<Record<'fleet' | 'reason' | 'by' | 'requestId', string>>,
): CommandRequest => (request.instanceId === null ? { kind: request.kind, ...common } : { ...request, ...common });

/** @throws WrongUsage */
export const assertValid = (schema: v.GenericSchema<string, string>, value: string): void => {
  const parsed = v.safeParse(schema, value);
  if (!parsed.success) {
    throw new WrongUsage(`needs ${parsed.issues[0].message}, not ${JSON.stringify(printable(value, 100))}`);
  }
};

export interface ConfirmationPrompt {
  /** The text that the operator must type to confirm. */
  readonly name: string;
  readonly options: Pick<ActionOptions, 'yes'>;
  readonly terminal: Session;
}

/** @throws WrongUsage if there is no terminal to prompt on */
export const confirm = async (
  what: string,
  consequence: string,
  { name, options, terminal }: ConfirmationPrompt,
): Promise<boolean> => {
  if (options.yes === true) return true;
  if (terminal.ask === null) {
    throw new WrongUsage(`--yes is required when there is no terminal: this would ${what}`);
  }
  terminal.error(`${what}: this ${consequence}.`);
  const typed = await terminal.ask(`Type ${name} to continue: `, terminal.signal, NOTHING_CHANGED);
  return typed.trim() === name;
};

type CommandSuccess = { readonly answer: string; readonly requestId: string; readonly message: string };

const printSuccess = (end: CommandSuccess & { readonly ok: true }, terminal: Terminal): Exit => {
  printProse(end, terminal, ({ answer, message }) => [`${paint(terminal, 'green', answer)}: ${message}`]);
  return EXIT.fine;
};
