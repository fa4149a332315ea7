/** Checks that the messages and command output in the manual match the real ones. `WRITE=1` regenerates them. */
import { describe, expect, it } from 'vitest';
import type { SeenMessage } from '../../../lab/user-judge/view.ts';
import { statusLines } from '../../../src/cli/inspect/status-lines.ts';
import { statusOf } from '../../../src/views/status.ts';
import { FAULTS } from '../../simulation/stories/faults.ts';
import { play as playStory } from '../../simulation/stories/play.ts';
import { POLICY, play, quorate, type Scene, T0 } from '../../support/core/observations.ts';
import { LOST } from '../../support/messages.ts';
import { expectShown } from './shown.ts';

const RUNBOOK = 'docs/runbook.md';
const TERMINAL = { out: () => {}, error: () => {}, colours: false, nowMs: () => 0, ask: null };
const TELL = { ...POLICY, failover: 'tell' } as const;
const MINUTE_MS = 60_000;

/** Replaces the short test IDs and addresses with ones of the length that AWS uses. */
const asOnAws = <T>(data: T): T =>
  JSON.parse(
    JSON.stringify(data)
      .replaceAll(/(\b|\\n)i-([1-4])\b/g, '$1i-0a1b2c3d4e5f6000$2')
      .replaceAll(/\b10\.0\.0\.([1-4])\b/g, '10.77.$1.4'),
  );

describe('the messages', () => {
  const expectSent = (name: string, told: readonly SeenMessage[]): void =>
    expectShown(
      'docs/notifications.md',
      name,
      asOnAws(told)
        .map(({ subject, text }) => `${subject}\n\n${text}`)
        .join('\n\n\n'),
    );

  it('of an eviction match the manual', async () => {
    const { messages } = await playStory(2, { failover: 'tell' }, [FAULTS.hang(3)]);

    expectSent('eviction', messages);
  });

  it('of a quorum loss include the page that the manual shows', async () => {
    const { messages } = await playStory(1, { failover: 'tell' }, [FAULTS.hang(2), FAULTS.hang(3)]);
    const pages = messages.filter(({ kind }) => kind === 'page');

    expect(pages).toHaveLength(1);
    expectSent('lost majority', pages);
  });
});

describe('the status in the runbook', () => {
  const rowOf = (scene: Scene) => {
    const { state } = play([{ fromMs: T0 + 1_000, scene }], T0 + MINUTE_MS, {
      state: quorate(),
      policy: TELL,
    }).at(-1)!;
    return { version: 7, state, lease: null, watcher: null, pause: null, orders: [] };
  };
  const told = (fleet: string, scene: Scene) => statusOf(fleet, asOnAws(rowOf(scene)), T0 + MINUTE_MS + 1_000);

  it('is what the command prints', () => {
    const lines = statusLines(told('api', LOST), '--fleet api', TERMINAL);
    expectShown(RUNBOOK, 'status of one', lines.join('\n'));
  });
});
