/** Pages for faults that Quorate must not remediate, and the commands that those pages recommend. */
import { describe, expect, it } from 'vitest';
import { tellPeople } from '../../../src/core/alerting/notifications.ts';
import { situationOf } from '../../../src/core/alerting/problem.ts';
import { remind } from '../../../src/core/alerting/reminders.ts';
import { activeGroupState } from '../../../src/core/model/state.ts';
import { briefingOf } from '../../../src/views/briefing/briefing.ts';
import { writeMessage } from '../../../src/views/message.ts';
import { T0 } from '../../support/core/observations.ts';
import {
  applicationErrors,
  command,
  event,
  FAULTS,
  failingAction,
  paused,
  processFault,
  putInStandby,
  threadFault,
} from '../stories/faults.ts';
import { actionsOf, play } from '../stories/play.ts';
import { expectTranscript, kindsOf, sentAt } from '../stories/transcript.ts';
import type { Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';

const { hang, stall, poison } = FAULTS;
const TELL = { failover: 'tell' } as const;
const FOR_GOOD = { at: at(), lastsMs: Infinity } as const;

const TWO_HANG = [hang(2), hang(3)];
const ALL_STALL = [threadFault({ on: 'all' })(1)];
const UNTAGGED: Trouble = { ...FOR_GOOD, what: 'groupUntagged' };
/** In this fleet, backups stay out of sync once a member has joined, and peers drop a severed member at once. */
const MIGRATING = { resyncMs: 600_000, heartbeatMs: 1_000 };
const FOURTH_JOINS: Trouble = { at: at(), what: 'scaleOut', size: 4 };
const SEVERED = { ...FOR_GOOD, what: 'severed' } as const;
const NOTHING_HELPS: readonly Trouble[] = [
  { ...FOR_GOOD, what: 'agentDown', nodes: [2] },
  ...(['fence', 'replace', 'terminate'] as const).map((step) => failingAction(step, 'useless')),
];

/** Each case has a name, the command that its page recommends, and its story. */
const CASES: readonly (readonly [string, string, Partial<Script>, readonly Trouble[]])[] = [
  ['lost-quorum', 'failover', {}, TWO_HANG],
  ['lost-quorum-in-shadow-mode', 'plan', { policy: { mode: 'shadow' } }, TWO_HANG],
  ['lost-quorum-in-a-pause', 'resume', {}, [paused(-5, 600), ...TWO_HANG]],
  ['lost-quorum-without-target-health', 'failover', { failover: 'rebuild', lacksTargetHealth: true }, TWO_HANG],
  ['split-brain-after-a-link-cut', 'explain', { heartbeatMs: 10_000 }, [{ ...SEVERED, nodes: [0, 1, 2] }]],
  ['stalled-cluster', 'explain', { hasElbChecks: true }, ALL_STALL],
  ['stalled-cluster-that-may-be-rebuilt', 'explain', { hasElbChecks: true, failover: 'rebuild' }, ALL_STALL],
  ['rate-limit', 'evict', { policy: { fleetKillsMax: 1 } }, [hang(3), hang(2, 60)]],
  ['last-copy-on-a-stalled-member', 'evict', MIGRATING, [FOURTH_JOINS, stall(4, 30)]],
  ['last-copy-on-an-island', 'evict', MIGRATING, [FOURTH_JOINS, { ...SEVERED, at: at(30), nodes: [3] }]],
  ['fault-follows-the-data', 'evict', { nodes: 5 }, [poison(1)]],
  [
    'fault-follows-the-data-and-quorum-is-lost',
    'explain',
    { bootMs: 105_000 },
    [{ at: at(), what: 'answer', act: 'start', as: 'failed', times: 20 }, poison(1)],
  ],
  ['hung-in-standby', 'evict', {}, [putInStandby(3), hang(3)]],
  ['untagged-group', 'plan', {}, [UNTAGGED, hang(3)]],
  ['hung-in-standby-of-an-untagged-group', 'explain', {}, [UNTAGGED, putInStandby(3), hang(3)]],
  [
    'only-lite-members-are-left',
    'explain',
    { outsider: 'data' },
    [{ at: at(), what: 'outsider', fault: { kind: 'kill' } }],
  ],
  ['eviction-does-not-help', 'explain', {}, [...NOTHING_HELPS, hang(3)]],
];

/** These cases end in a quarantine that needs a decision, which has a later page of its own. */
const QUARANTINING: readonly string[] = [
  'lost-quorum',
  'lost-quorum-without-target-health',
  'fault-follows-the-data',
  'fault-follows-the-data-and-quorum-is-lost',
];

describe('one page is sent, with a few short lines, one step, and a command that is read-only or accepted', () => {
  it.each(CASES)('%s', async (name, expected, fleet, troubles) => {
    const played = await play(2, { ...TELL, ...fleet }, troubles);
    const { text } = played.messages.find(({ kind }) => kind === 'page')!;
    const [, kind, member] =
      [...text.matchAll(/^npx --no-install quorate (\w+) --fleet api(?: i-(\d))?/gm)].at(-1) ?? [];
    const lines = text.split('\n');

    await expectTranscript(played, `page-${name}`);
    const [, ...further] = played.messages.filter((each) => each.kind === 'page');
    expect(further.map(({ subject }) => subject.includes('in quarantine'))).toEqual(
      QUARANTINING.includes(name) ? [true] : [],
    );
    for (const { atMs } of further) {
      expect(atMs).toBeGreaterThan(at(sentAt(played, 'page')[0]! + 30));
      expect(actionsOf(played, 'kill', 'replace', 'terminate')).toEqual([]);
    }
    expect(lines.length).toBeLessThanOrEqual(12);
    expect(lines.filter((line) => line.length > 260 || line.endsWith('...'))).toEqual([]);
    expect(text.match(/^You: /gm)).toHaveLength(1);
    expect(lines.at(-1)).toMatch(/^Runbook: node_modules\/quorate\/docs\/runbook.md#/);
    expect(kind).toBe(expected);
    if (kind !== 'evict' && kind !== 'failover') return;

    // The story is played again, with an operator who runs the command two seconds after the page.
    const obeyedS = sentAt(played, 'page')[0]! + 2;
    const obeys = command(kind)(obeyedS, member === undefined ? undefined : Number(member));
    const { state } = await play((obeyedS + 15) / 60, { ...TELL, ...fleet }, [...troubles, obeys]);
    expect(state?.orders).toMatchObject([{ status: expect.stringMatching(/accepted|done/) }]);
  });
});

it.each(['tell', 'rebuild'] as const)('a stalled cluster pages within 30 s (failover: %s)', async (failover) => {
  expect(kindsOf(await play(0.5, { failover, hasElbChecks: true }, ALL_STALL))).toEqual(['notice', 'page']);
});

it('an outage pages although its quorum keeps returning before that loss can page', async () => {
  const starved = [1, 2, 3].map((member) => processFault({ kind: 'waves', pauseMs: 5_000, everyMs: 6_000 })(member));
  const { messages } = await play(1, TELL, starved);
  expect(messages.map(({ kind }) => kind)).toEqual(['notice', 'page']);
});

it.each(['member', 'all'] as const)('slowness sends a notification and no page (on: %s)', async (on) => {
  const played = await play(3, { ...TELL, calmMs: 180_000 }, [threadFault({ on, delayMs: 340 })(3)]);

  expect(kindsOf(played)).toEqual(['notice']);
  await expectTranscript(played, `slow-${on}`);
});

it('a retained group is named in the closing message and in a reminder', async () => {
  const report = (await play(2, TELL, [hang(3)])).reports.find(({ message }) => message?.moment === 'over')!;
  const retained = { side: 'green', sinceMs: T0, processes: ['ReplaceUnhealthy'], untilMs: T0 } as const;
  const state = { ...report.message!.state, retained };
  const nowMs = activeGroupState(state).lastTickMs;
  const reminded = tellPeople({ ...state, told: undefined, reminders: { retained: nowMs } } as never, null);
  const RETIRE = '\nnpx --no-install quorate retire --fleet api --reason "..."\n';

  expect(remind(situationOf(state, null))).toEqual({ reminders: { retained: nowMs + 900_000 } });
  expect(writeMessage(report, reminded.message!, '--fleet api').text).toContain(RETIRE);
  expect(writeMessage(report, { ...report.message!, state }, '--fleet api').text).toContain(RETIRE);
  expect(briefingOf(state, null).step?.command).toBe('retire --reason "..."');
});

const errorsEverywhere = (fromS: number, forS: number): Extract<Trouble, { what: 'application' }> => ({
  at: at(fromS),
  what: 'application',
  seenBy: 'everyone',
  lastsMs: forS * 1_000,
});
const wakeUp = event(40, ({ truth }) => {
  for (const node of truth.nodes) if (node.process === 'hung') node.process = 'up';
});

it.each<[string, number, readonly Trouble[]]>([
  ['two crashes', 5, [FAULTS.crash(2), FAULTS.crash(3)]],
  [
    'two crashes and a blip',
    5,
    [FAULTS.crash(2), FAULTS.crash(3), { ...errorsEverywhere(45, 4), answersErrors: true }],
  ],
  ['two hangs', 5, [FAULTS.hang(2), FAULTS.hang(3)]],
  ['a loss of quorum that ended', 3, [FAULTS.hang(2), FAULTS.hang(3), wakeUp]],
])('an outage that has paged for %s pages again, once, when most requests begin to fail', async (_, nodes, first) => {
  const fleet = { ...TELL, nodes, policy: { leavesDegraded: true }, quietFromMs: at(420) } as const;
  // The errors of one member keep the first outage going.
  const faults = [...first, applicationErrors(1, 420, 0, 'probers'), errorsEverywhere(240, 150)];
  const { messages } = await play(6, fleet, faults);

  const pages = messages.filter(({ kind }) => kind === 'page');
  expect(pages[0]?.atMs).toBeLessThan(at(180));
  expect(pages.filter(({ atMs }) => atMs > at(180)).map(({ subject }) => subject)).toEqual([
    expect.stringContaining('application check has failed'),
  ]);
});
