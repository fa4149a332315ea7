/**
 * Judges the commands that messages, `status` and `explain` print as the way out. Each is given to the controller in the
 * situation in which it was printed, and must not be refused.
 */
import type { Breach } from '../../../lab/user-judge/view.ts';
import { explainLines } from '../../../src/cli/inspect/explain-lines.ts';
import { statusLines } from '../../../src/cli/inspect/status-lines.ts';
import { processTerminal } from '../../../src/cli/shared/terminal.ts';
import type { TickRecord } from '../../../src/controller/ports.ts';
import { policyInForce } from '../../../src/core/derived/policy-in-force.ts';
import type { OperatorCommand } from '../../../src/core/model/observed/commands.ts';
import { step } from '../../../src/core/step.ts';
import { explain } from '../../../src/views/explain.ts';
import { writeMessage } from '../../../src/views/message.ts';
import { statusOf } from '../../../src/views/status.ts';
import { T0 } from '../../support/core/observations.ts';

const TERMINAL = { ...processTerminal, colours: false };
/** A command of this age no longer waits for a block to clear. */
const WAITED_MS = 21_000;
const COMMAND = /quorate\s+(evict|replace|restart|release|failover|abort|retire)((?:\s+(?:\\|i-\w+|--[\w-]+))*)/g;

type Printed = Pick<OperatorCommand, 'kind' | 'instanceId'>;

/** Previews are left out, and so is a command that a sentence only mentions. */
const commandsIn = (text: string): readonly Printed[] =>
  [...text.matchAll(COMMAND)]
    .filter(([, , rest]) => rest!.includes('--reason'))
    .map(([, name, rest]) => ({
      kind: (rest!.includes('--planned') ? 'move' : name) as Printed['kind'],
      instanceId: /i-\w+/.exec(rest!)?.[0] ?? null,
    }));

const textsOf = ({ before, observation, decision, report, ...tick }: TickRecord): Record<string, string> => {
  const policy = policyInForce(tick.policy, before);
  const { pause, nowMs } = observation;
  const row = { version: 1, state: decision.state, pause, orders: [], lease: null, watcher: null };
  const evaluation = { fleet: 'api', policy, row, before, observation, decision: step(policy, before, observation) };
  return {
    'a message': report.message ? writeMessage(report, report.message, '').text : '',
    status: statusLines(statusOf('api', row, nowMs), '', TERMINAL).join('\n'),
    explain: explainLines(explain(evaluation, null)!, TERMINAL, '').join('\n'),
  };
};

/** The standby group is read only once a command needs it, so a command for the whole fleet may still wait for that. */
const refusalOf = ({ policy, before, observation, decision }: TickRecord, command: Printed): string | null => {
  const atMs = observation.nowMs - (command.instanceId === null ? 0 : WAITED_MS);
  const orders = [{ ...command, id: 'printed', by: 'ops', reason: 'test', atMs }];
  const answerIn = (state: typeof before) =>
    step(policy, state, { ...observation, orders }).state.orders.find(({ id }) => id === 'printed');
  const answer = answerIn(decision.state);
  if (answer?.status !== 'refused') return null;
  // A brief block that only the next tick raises was not known when the command was printed.
  return answer.willPass === true && answerIn(before)?.status !== 'refused' ? null : answer.detail;
};

const blocksOf = (tick?: TickRecord): string =>
  tick?.decision.state.summary?.holds.map(({ rail, instanceId }) => `${rail} ${instanceId}`).join() ?? '';

/** Judges each tick that sends a message or meets other blocks than the one before. */
export const judgePrintedCommands = (ticks: readonly TickRecord[]): readonly Breach[] =>
  ticks
    .filter((tick, at) => tick.report.message !== undefined || blocksOf(tick) !== blocksOf(ticks[at - 1]))
    .flatMap((tick) =>
      Object.entries(textsOf(tick)).flatMap(([where, text]) =>
        commandsIn(text).flatMap((command) => {
          const refusal = refusalOf(tick, command);
          const detail = `${where} prints "${[command.kind, command.instanceId ?? []].flat().join(' ')}", which is refused: ${refusal}`;
          const atS = Math.round((tick.observation.nowMs - T0) / 1_000);
          return refusal === null ? [] : [{ rule: 'command-refused', atS, detail } as const];
        }),
      ),
    )
    .slice(0, 1);
