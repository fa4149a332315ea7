/**
 * Assertions on the stories in which AWS takes instances away. Unlike the golden files in pinned/, these assertions do
 * not depend on exact times.
 */
import { describe, expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import { drive, type Played, type Script } from '../world/drive.ts';
import { at } from '../world/faults.ts';
import { NAMED } from './named.ts';
import { expectTranscript } from './transcript.ts';
import { UNTIDY_STORIES } from './untidy.ts';

const scriptOf = (name: string): Script => NAMED.find((each) => each.name === name)!.script;
const play = async (name: string): Promise<Played> => await drive(scriptOf(name));
const kinds = ({ acts }: Played): readonly string[] => acts.map(({ act }) => act.kind).filter((kind) => kind !== 'ask');
const firstS = ({ acts }: Played, kind: string): number =>
  ((acts.find(({ act }) => act.kind === kind)?.atMs ?? Infinity) - T0) / 1_000;

it('an instance that EC2 terminates is replaced at once while health checks are suspended', async () => {
  const played = await play('EC2 ends one during a database outage, ELB checks');
  expect(firstS(played, 'replace')).toBeLessThan(30 + 20);
  expect(played.reports.at(-1)?.cluster.core).toHaveLength(3);
});

it('terminated instances that Auto Scaling still lists do not delay the failover', async () => {
  expect(firstS(await play('EC2 ends all three'), 'scale')).toBeLessThan(20);
});

it.each(['Wait', 'Retained'])(
  'a member that hangs in Terminating:%s is killed, and its instance is left to the hook',
  async (state) => {
    expect(kinds(await play(`hang in Terminating:${state}`))).toEqual(['deregister', 'kill']);
  },
);

describe('members that leave together', () => {
  it.each([
    ['spot-two', ['deregister', 'stop', 'replace']],
    ['spot-two beside a retained instance', ['deregister', 'stop', 'replace']],
    ['a scale-in by two with a long drain', ['stop']],
  ])('%s: all but the last are stopped first, and nothing is lost', async (name, acts) => {
    const played = await play(name);
    expect([kinds(played), played.users.lostShare]).toEqual([acts, 0]);
  });

  it.each([
    ['spot-three', 'all'],
    ['a scale-in by two with a long drain, no backup reports', 'about 10 %'],
    ['a scale-in by two with a long drain, shadow mode', 'about 10 %'],
  ])('%s: none is stopped, and a page gives the expected loss', async (name, loss) => {
    const played = await play(name);
    const [page] = played.messages;
    expect(kinds(played)).not.toContain('stop');
    expect(page).toMatchObject({
      kind: 'page',
      text: expect.stringContaining(`Sessions: ${loss} of the sessions go with them`),
    });
    expect(page!.atMs - T0).toBeLessThan(30_000);
  });

  it('are not killed when the stop fails', async () => {
    const script = scriptOf('a scale-in by two with a long drain');
    const refusal = NAMED.find(({ name }) => name === 'replace, and the stop fails')!.script.troubles[1]!;
    const played = await drive({ ...script, troubles: [...script.troubles, refusal] });
    expect(new Set(kinds(played))).toEqual(new Set(['stop']));
    expect(played.messages[0]?.text).toContain('a host did not stop its member');
  });

  it('are left to a lifecycle hook that holds one of them', async () => {
    const troubles = (['Terminating:Wait', 'Terminating'] as const).map(
      (state, node) => ({ at: at(), what: 'terminating', state, node, lastsMs: 200_000 }) as const,
    );
    const played = await drive({ ...scriptOf('a scale-in by two with a long drain'), troubles });
    expect(kinds(played)).not.toContain('stop');
  });
});

describe('an instance refresh', () => {
  it('whose members cannot join is halted, and the page explains how to cancel it', async () => {
    const played = await play('failing-refresh');
    const page = played.messages.find(({ kind }) => kind === 'page');
    expect(played.users.lostShare).toBe(0);
    expect(page?.text).toContain(
      '\naws autoscaling cancel-instance-refresh --auto-scaling-group-name api-blue --region eu-west-1',
    );
    expect(page?.text.split('\n').length).toBeLessThanOrEqual(10);
  });

  it('stays halted while the old members stall', async () => {
    const played = await play('a held refresh, and all stall');
    expect(kinds(played)).not.toContain('unsuspend');
  });

  it('waits without a message for a member that boots for longer than its warm-up', async () => {
    const troubles = [{ at: at(), what: 'refresh', everyMs: 60_000 } as const];
    const played = await drive({ ...scriptOf('a healthy refresh'), troubles });
    expect(kinds(played)).toEqual(['suspend', 'unsuspend', 'suspend', 'unsuspend']);
    expect([played.messages, played.users.lostShare, played.state?.refreshHold]).toEqual([[], 0, undefined]);
  });

  it.each(['a healthy refresh', 'a scale-in by one'])('%s loses nothing, and is left alone', async (name) => {
    const played = await play(name);
    expect([kinds(played), played.messages, played.users.lostShare]).toEqual([[], [], 0]);
  });
});

it('a rolling update that outruns its new members pages 20 s before it takes the last copy', async () => {
  const played = await drive(UNTIDY_STORIES.find(({ name }) => name === 'update-without-pause')!.script);
  const { messages, users } = played;
  const inTime = messages.filter(({ kind, atMs }) => kind === 'page' && atMs <= users.lossesAtMs[0]! - 20_000);

  expect(inTime).not.toEqual([]);
  await expectTranscript(played, 'rolling-update');
});
