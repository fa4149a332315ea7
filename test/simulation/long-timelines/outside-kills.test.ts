/** What messages, `history` and reports say about processes that Quorate did not end. */
import { beforeEach, expect, it, vi } from 'vitest';
import { event, FAULTS, outsideKill, poolFills, processFault } from '../stories/faults.ts';
import { story } from '../stories/story.ts';
import { drive, type Script } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';
import { SET_UP } from '../world/fleet.ts';

const MEMBERS = [1, 2, 3];
const longPause = processFault({ kind: 'pause', lastsMs: 45_000 });

/** A deployment runs `systemctl restart`. */
const requestedRestart = event(0, ({ truth }) => {
  const node = truth.nodes[1]!;
  truth.groups[node.side].restart(node, { how: 'restart', downMs: 0, bootMs: 15_000, isRequested: true }, truth.nowMs);
});

const play = async (troubles: readonly Trouble[], fleet: Partial<Script> = {}) => {
  const { breaches, accounts, messages, reports } = await drive(story('', 5, { ...SET_UP, ...fleet }, troubles).script);
  expect(breaches).toEqual([]);
  const { history, report } = accounts[0]!;
  const { exits } = reports.findLast(({ incident }) => incident !== undefined)!.incident!;
  return { history: history.replaceAll(/\s+/g, ' '), summary: report.summary, messages, exits };
};

beforeEach(() => {
  vi.stubEnv('TZ', 'UTC');
});

it('history and the report name the signal that killed a member', async () => {
  const { history, summary } = await play([outsideKill(2)]);

  expect(history).toContain('The process of i-2 ended (SIGKILL). Quorate did not end it');
  expect(history).toContain('recovered with a new process');
  expect(summary.happened).toContain('At 08:00:00 (+0 s), the process of i-2 ended (SIGKILL). Quorate did not end it.');
  expect(summary.causes[0]?.evidence).toContain("The process ended (SIGKILL). The host's logs may say why");
});

it('the closing message lists three kills in turn', async () => {
  const { messages } = await play(MEMBERS.flatMap((n) => [poolFills(n, 60 * n - 60), outsideKill(n, 60 * n - 40)]));

  expect(messages.at(-1)?.text).toContain(
    'Processes ended, not by Quorate: i-1 at 08:00:20 UTC (SIGKILL), i-2 at 08:01:20 UTC (SIGKILL), i-3 at 08:02:20 UTC (SIGKILL).',
  );
});

it('the page and the closing message list the kills that lost all sessions, and each has a step', async () => {
  const { messages } = await play(MEMBERS.flatMap((n) => [longPause(n), outsideKill(n, 10)]));
  const [page, closing] = messages.slice(-2);

  expect(page?.subject).toContain('all sessions were lost');
  expect(page?.text.match(/SIGKILL/g)).toHaveLength(3);
  expect(closing?.text.match(/SIGKILL/g)).toHaveLength(3);
  expect(closing?.text).toContain("You: read the hosts' logs to find out what ended the processes");
});

it("a kill counts after the host has declined Quorate's own", async () => {
  const { history, exits } = await play([longPause(2), outsideKill(2, 6)]);

  expect(history).toContain('declined');
  expect(exits).toMatchObject([{ instanceId: 'i-2', signal: 9 }]);
});

it('a crash has its exit code', async () => {
  const { history } = await play([FAULTS.crash(2)], { restartsAlways: false });

  expect(history).toContain('The process of i-2 ended (exit code 1)');
});

it.each([
  ['in shadow mode', { policy: { mode: 'shadow' } }],
  ['by a host that does not count restarts', { countsRestarts: false }],
] as const)('a kill is not told from a requested restart %s', async (_, fleet) => {
  const { history } = await play([outsideKill(2)], fleet);

  expect(history).toContain('The process of i-2 ended (possibly a requested restart)');
});

it.each([
  ["Quorate's own kill", [FAULTS.hang(2)]],
  ["Quorate's own stop", [poolFills(2)]],
  ["a kill while Quorate's own is under way", [FAULTS.hang(2), outsideKill(2, 3.5)]],
  ['a requested restart', [requestedRestart]],
  ['a stop by an operator', [FAULTS.stop(2)]],
])('%s is not listed', async (_, troubles) => {
  const { exits } = await play(troubles, { calmMs: 120_000 });

  expect(exits).toBeUndefined();
});
