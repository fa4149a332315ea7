/** An instance refresh whose new members join the cluster, but may not serve. */
import { expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import { story } from '../stories/story.ts';
import { drive, failuresOf, type Played, type Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { SET_UP } from '../world/fleet.ts';

const CANCEL = '\naws autoscaling cancel-instance-refresh --auto-scaling-group-name api-blue --region eu-west-1';

const play = async (minutes: number, warmupS: number, troubles: readonly Trouble[], more: Partial<Script> = {}) => {
  const fleet = { ...SET_UP, failover: 'tell', readsMetrics: true, ...more } as const;
  const refresh = { at: at(), what: 'refresh', everyMs: warmupS * 1_000 } as const;
  return await drive(story('refresh', minutes, fleet, [refresh, ...troubles]).script);
};
const failing = (fromS: number, forS = Infinity) =>
  ({ at: at(fromS), what: 'application', seenBy: 'everyone', lastsMs: forS * 1_000 }) as const;
/** The application fails on the first new member. */
const broken = (fromS = 10, forS = Infinity) => ({ ...failing(fromS, forS), nodes: [3] });
const oldMembers = ({ truth }: Played): number =>
  truth.groups.blue.staying(truth.nowMs).filter(({ launchedAtMs }) => launchedAtMs < T0).length;
const subjects = ({ messages }: Played): readonly string[] => messages.map(({ subject }) => subject);
const HALTED = 'api needs you: the instance refresh is halted: its new members do not serve';

it.each([40, 300])('a broken release is held after the first batch, with a warm-up of %i s', async (warmupS) => {
  const played = await play(9, warmupS, [broken()]);
  expect([oldMembers(played), subjects(played), failuresOf(played)]).toEqual([2, [HALTED], []]);
  expect(played.messages[0]?.text).toContain('i-4 has joined, but its application check fails');
  expect(played.messages[0]?.text.split(CANCEL)).toHaveLength(2);
  const statuses = played.statuses.filter(({ atMs }) => atMs > at(130));
  expect(statuses).not.toEqual([]);
  expect(statuses.filter(({ text }) => /api +Healthy|nothing to do/.test(text) || !text.includes(CANCEL))).toEqual([]);
});

it('a member that serves for a moment does not release the refresh', async () => {
  const played = await play(9, 40, [broken(10, 190), broken(230)]);
  expect([oldMembers(played), subjects(played)]).toEqual([2, expect.arrayContaining([HALTED])]);
});

it.each([
  ['its startup grace', 40, 240, 10],
  ['a long warm-up', 600, 500, 21],
])('an application that starts within %s sends no message', async (_, warmupS, startS, minutes) => {
  const played = await play(minutes, warmupS, [broken(10, startS)]);
  expect([oldMembers(played), subjects(played), failuresOf(played)]).toEqual([0, [], []]);
});

it('with a check that has never passed, the load balancer decides', async () => {
  const wrongPath = { ...failing(-60), seenBy: 'probers' } as const;
  expect(oldMembers(await play(8, 40, [wrongPath]))).toBe(0);
  const played = await play(9, 40, [wrongPath, broken()]);
  expect([oldMembers(played), subjects(played)]).toEqual([2, expect.arrayContaining([HALTED])]);
});

it('a database outage holds the refresh until it ends, and is not blamed on the release', async () => {
  expect(oldMembers(await play(8, 40, [failing(60, 480)]))).toBe(2);
  const played = await play(15, 40, [failing(60, 480)]);
  expect(oldMembers(played)).toBe(0);
  expect(subjects(played).join()).not.toContain('refresh');
  expect(played.messages.find(({ kind }) => kind === 'page')?.text).toContain(CANCEL);
});

it('a refresh that replaces broken members with working ones goes on', async () => {
  expect(oldMembers(await play(8, 40, [{ ...failing(1), nodes: [0, 1, 2] }]))).toBe(0);
});

it.each<[string, Trouble]>([
  ['hangs', { at: at(130), what: 'node', node: 2, fault: { kind: 'hang' } }],
  ['loses its host', { at: at(130), what: 'node', node: 2, fault: { kind: 'hostGone' } }],
  ['is stopped', { at: at(130), what: 'service', nodes: [2], how: 'stop', downMs: Infinity, bootMs: 3_000 }],
])('a hold ends although an old member %s meanwhile', async (_, fault) => {
  const played = await play(15, 40, [fault], { policy: {} });
  expect([oldMembers(played), subjects(played).at(-1), failuresOf(played)]).toEqual([0, 'api: recovered', []]);
});

it.each([130, 170])('a hold does not wait for an old member that hung at %i s and was evicted', async (atS) => {
  const hang: Trouble = { at: at(atS), what: 'node', node: 2, fault: { kind: 'hang' } };
  const played = await play(6, 40, [hang], { profile: 'balanced' });
  const killedAtMs = played.acts.find(({ act }) => act.kind === 'kill')!.atMs;
  const resumed = played.acts.find(({ act, atMs }) => act.kind === 'unsuspend' && atMs > killedAtMs);
  expect(resumed?.atMs).toBeLessThan(killedAtMs + 60_000);
  expect(failuresOf(played)).toEqual([]);
});

it('a rollback does not wait for the broken member', async () => {
  const played = await play(12, 40, [broken(), { at: at(450), what: 'refreshRollback' }]);
  expect([oldMembers(played), subjects(played), failuresOf(played)]).toEqual([2, [HALTED, 'api: recovered'], []]);
});

it('shadow mode pages before the warm-up ends', async () => {
  const [page] = (await play(6, 300, [broken()], { policy: { mode: 'shadow' } })).messages;
  expect(page?.subject).toBe('api needs you: new members of the instance refresh do not serve (shadow mode)');
  expect(page?.atMs).toBeLessThan(at(300));
});

it('errors that no health check shows are reported with the refresh', async () => {
  const { messages, statuses } = await play(10, 300, [{ ...broken(), seenBy: 'users' }]);
  expect(messages).not.toEqual([]);
  for (const { text } of [...messages, ...statuses.slice(-1)])
    expect(text).toMatch(new RegExp(`an instance refresh is running.*${CANCEL}`));
});
