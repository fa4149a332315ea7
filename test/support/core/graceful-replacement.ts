/** Simulates one-second ticks in which AWS accepts every request and hosts execute every command. */
import type { ActionOutcome } from '../../../src/core/model/actions.ts';
import type { State } from '../../../src/core/model/state.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { recordOutcome } from '../../../src/core/record-outcome.ts';
import { step } from '../members/evaluated.ts';
import * as w from './observations.ts';

const { T0, POLICY } = w;

interface ReplacementRun {
  readonly s: number;
  readonly what: string;
}

/** Runs one tick per second. AWS accepts every request, and hosts report success 3 s later unless `isMute`. */
export const play = (
  scene: (s: number) => w.Scene,
  [fromS, toS]: readonly [number, number],
  more: {
    readonly state?: State;
    readonly policy?: Policy;
    readonly isMute?: boolean;
    /** Actions that AWS refuses. */
    readonly refused?: readonly ActionOutcome['kind'][];
    /** Actions whose response is lost. */
    readonly lost?: readonly ActionOutcome['kind'][];
    /** If set, the final check before an eviction always finds that the member has recovered. */
    readonly isWellAtLast?: boolean;
  } = {},
) => {
  const { policy = POLICY, isMute = false, isWellAtLast = false, refused = [], lost = [] } = more;
  const results: ReplacementRun[] = [];
  const stops: { readonly atS: number; readonly commandId: string }[] = [];
  let state = more.state ?? w.quorate();
  let last = step(policy, state, w.observationAt(T0, w.HEALTHY_THREE));
  for (let s = fromS; s <= toS; s += 1) {
    const commands = stops
      .filter(({ atS }) => !isMute && s >= atS + 3)
      .map(({ commandId }) => w.result(3, commandId, { status: 'succeeded', detail: 'stopped' }));
    const observation = { ...w.observationAt(T0 + s * 1_000, scene(s)), commands };
    last = step(policy, state, observation);
    state = last.state;
    const { plan } = last;
    if (plan.kind !== 'act') continue;
    if (isWellAtLast && plan.lastLook) {
      const stoodDown = { kind: 'stoodDown', reason: 'works again', untouched: true } as const;
      state = recordOutcome(policy, state, stoodDown, T0 + s * 1_000);
      continue;
    }
    const outcomes = plan.acts.map((act): ActionOutcome => {
      const commandId = act.kind === 'stop' || act.kind === 'kill' ? `c-${s}` : null;
      if (act.kind === 'stop') stops.push({ atS: s, commandId: `c-${s}` });
      const detail =
        act.kind === 'resize'
          ? `${act.desired}`
          : act.kind === 'replace'
            ? `${act.target.instanceId}${act.shrink ? ' shrink' : ''}`
            : '';
      results.push({ s, what: `${act.kind} ${detail}`.trim() });
      return {
        kind: act.kind,
        instanceId: w.instanceOf(act),
        startedAtMs: observation.nowMs,
        finishedAtMs: observation.nowMs,
        outcome: refused.includes(act.kind) ? 'failed' : lost.includes(act.kind) ? 'unknown' : 'done',
        detail: '',
        commandId,
        fence: 'fence' in act ? act.fence : null,
        hosts: [],
      };
    });
    const outcome = { kind: 'acted', confirmed: plan.lastLook, outcomes } as const;
    state = recordOutcome(policy, state, outcome, T0 + s * 1_000);
  }
  return { told: results, state, last, words: results.map(({ s, what }) => `${s} ${what}`) };
};
