/** Simulates the host queries that the controller sends through SSM. */

import type { CommandResult } from '../../../src/core/model/observed/commands.ts';
import type { State } from '../../../src/core/model/state.ts';
import { withQueryCommandIds } from '../../../src/core/remediation/host-queries.ts';
import type { StepResult } from '../../../src/core/step.ts';
import { result } from './observations.ts';

/** The seconds that the simulated SSM takes to run a host query and report its result. */
export const ANSWER_S = 3;

/**
 * Simulates hosts that respond to queries.
 * @param says returns what the host of member `n` reports at second `s`, or `undefined` if the host cannot be queried
 */
export const hostsThat = (says: (s: number, n: number) => string | undefined) => {
  const answers: (CommandResult & { readonly atS: number })[] = [];
  return {
    answersAt: (s: number): readonly CommandResult[] => answers.filter(({ atS }) => s >= atS + ANSWER_S),
    asked: ({ state, questions }: StepResult, s: number): State => {
      const commands = questions.map(({ target: { instanceId } }) => {
        const n = Number(instanceId.slice(2));
        const detail = says(s, n);
        if (detail === undefined) return [instanceId, null] as const;
        const commandId = `question-${s}-${n}`;
        answers.push({ ...result(n, commandId, { status: 'succeeded', detail }), atS: s });
        return [instanceId, commandId] as const;
      });
      return withQueryCommandIds(state, Object.fromEntries(commands));
    },
  };
};
