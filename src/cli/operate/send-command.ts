/**
 * `quorate evict`, `replace`, `restart`, `failover`, `abort` and `retire`: sends the command to the controller, waits
 * for its decision, and follows the action to completion.
 */
import { randomUUID } from 'node:crypto';
import * as v from 'valibot';
import type { Command } from '../../api/command.ts';
import { InstanceName, Reason, RequestId } from '../../api/text-fields.ts';
import { printable } from '../../text/printable.ts';
import { tellAnswer } from '../shared/answer.ts';
import { type BackendOptions, commandReplyIn, openBackend } from '../shared/backend.ts';
import { caller } from '../shared/caller.ts';
import { chooseFleetName, flagsOf, WrongUsage } from '../shared/options.ts';
import { tellRefusal } from '../shared/refusal.ts';
import { inTarget } from '../shared/target.ts';
import { EXIT, type Exit, paint, type Session, type Terminal } from '../shared/terminal.ts';
import { expectedLoss } from './expected-loss.ts';
import { follow } from './follow.ts';

export interface OrderOptions extends BackendOptions {
  readonly reason: string;
  readonly requestId?: string;
  /** Skips the confirmation. */
  readonly yes?: boolean;
  /** For `failover`: allows the configured session maps to be empty while other maps are not. */
  readonly allowEmptyMaps?: true;
  /** Waits until the action completes. */
  readonly wait: boolean;
}

/** Matches the time that the deployed function has to respond. */
const DECIDE_MS = 25_000;

/** The command and its target instance. `instanceId` is `null` if the command applies to the whole fleet. */
export type Asked =
  | { readonly kind: 'evict' | 'replace' | 'restart'; readonly instanceId: string }
  | { readonly kind: 'failover' | 'move' | 'abort' | 'retire'; readonly instanceId: null };

const MEANS: Readonly<Record<Asked['kind'], string>> = {
  evict: 'kills its member and replaces its instance, whatever its health',
  replace: 'removes it gracefully once a spare has joined the cluster',
  restart:
    'stops its member, or kills one that is unhealthy, and starts it again. If the member does not come back, the instance is replaced',
  failover: 'routes all traffic to a new cluster, or rebuilds it in place; --dry-run shows which',
  move: 'routes all traffic to a new cluster in the standby group, and retires this one',
  abort: 'rolls back the failover in progress',
  retire:
    'terminates the group that was kept running after the last failover. Sessions that only its members hold are lost',
};

const verbOf = ({ kind, instanceId }: Asked): string => (instanceId === null ? WORDS[kind] : `${kind} ${instanceId}`);

const WORDS: Readonly<Record<'failover' | 'move' | 'abort' | 'retire', string>> = {
  failover: 'fail over',
  move: 'switch over to the standby group',
  abort: 'abort the failover in progress',
  retire: 'retire the previous group',
};

export const order = async (asked: Asked, options: OrderOptions, terminal: Session): Promise<Exit> => {
  const { reason, requestId = randomUUID() } = options;
  const fleet = chooseFleetName(options);
  const { instanceId } = asked;
  if (instanceId !== null) check(InstanceName, instanceId);
  check(Reason, reason);
  check(RequestId, requestId);
  const verb = verbOf(asked);
  const where = inTarget(options.target);
  const what = `${verb}${instanceId === null ? ':' : ' of'} fleet ${fleet}${where}`;
  const name = instanceId ?? fleet;
  const isAsking = options.yes !== true && terminal.ask !== null;
  const loss = isAsking ? await expectedLoss(asked, { ...options, fleet }, terminal) : null;
  const means = loss === null ? MEANS[asked.kind] : `${MEANS[asked.kind]}.\nExpected loss: ${loss}`;
  const confirmed = await confirm(what, means, { name, options, terminal });
  if (!confirmed) {
    return tellRefusal({ ok: false, why: 'refused', message: 'not confirmed' }, terminal);
  }
  terminal.error(`asking fleet ${fleet}${where} to ${verb}, request id ${requestId}`);
  const backend = await openBackend(options, terminal);
  try {
    const { allowEmptyMaps } = options;
    const command = {
      ...commandOf(asked, { fleet, reason, by: caller(), requestId }),
      ...(allowEmptyMaps && { allowEmptyMaps }),
    };
    // A local controller runs until the eviction completes, because there may be no deployed function to finish it.
    const isOurs = options.local === true && options.wait;
    const untilMs = isOurs ? Number.MAX_SAFE_INTEGER : Date.now() + DECIDE_MS;
    const reply = commandReplyIn(await backend.order(command, { untilMs, signal: terminal.signal }));
    if (!reply.ok) return tellRefusal(reply, terminal);
    const { answer, message } = reply;
    if (answer === 'done' || !options.wait) {
      const exit = tellEnd({ ok: true, answer, requestId, message }, terminal);
      if (answer === 'accepted') terminal.error(`progress: npx --no-install quorate status ${flagsOf(fleet, options)}`);
      return exit;
    }
    terminal.error(`accepted: ${message}`);
    const end = await follow(backend, { fleet, requestId, terminal });
    return end.ok ? tellEnd(end, terminal) : tellRefusal(end, terminal);
  } finally {
    backend.close();
  }
};

const commandOf = (asked: Asked, every: Readonly<Record<'fleet' | 'reason' | 'by' | 'requestId', string>>): Command =>
  asked.instanceId === null ? { kind: asked.kind, ...every } : { ...asked, ...every };

/** @throws WrongUsage */
const check = (schema: v.GenericSchema<string, string>, value: string): void => {
  const parsed = v.safeParse(schema, value);
  if (!parsed.success) {
    throw new WrongUsage(`needs ${parsed.issues[0].message}, not ${JSON.stringify(printable(value, 100))}`);
  }
};

export interface Confirming {
  /** The text that the operator must type to confirm. */
  readonly name: string;
  readonly options: Pick<OrderOptions, 'yes'>;
  readonly terminal: Session;
}

/** @throws WrongUsage if there is no terminal to prompt on */
export const confirm = async (
  what: string,
  means: string,
  { name, options, terminal }: Confirming,
): Promise<boolean> => {
  if (options.yes === true) return true;
  if (terminal.ask === null) {
    throw new WrongUsage(`--yes is required when there is no terminal: this would ${what}`);
  }
  terminal.error(`${what}: this ${means}.`);
  const typed = await terminal.ask(`Type ${name} to continue: `, terminal.signal);
  return typed.trim() === name;
};

type End = { readonly answer: string; readonly requestId: string; readonly message: string };

const tellEnd = (end: End & { readonly ok: true }, terminal: Terminal): Exit => {
  tellAnswer(end, terminal, ({ answer, message }) => [`${paint(terminal, 'green', answer)}: ${message}`]);
  return EXIT.fine;
};
