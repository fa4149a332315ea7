/** I13: a responsive member is destroyed only while another member has a copy of its data. */
import { describe, expect, it } from 'vitest';
import { isAskingForBackups } from '../../../../src/core/diagnosis/backups.ts';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import { decide, STALLED, type Timeline } from '../../../support/core/timeline.ts';

const FIVE = { size: 5 };

describe('a stalled member', () => {
  it('is evicted when backups were in sync before its fault', () => {
    const { acts } = decide({ nodes: { 3: { 1: STALLED } }, untilS: 12 });
    expect(acts).toEqual(['6 deregister i-3', '6 kill i-3']);
  });

  it.each<[string, Omit<Timeline, 'untilS'>, string]>([
    [
      'members said that backups are not in sync',
      { nodes: { 3: { 1: STALLED } }, backups: () => false },
      'have not been confirmed',
    ],
    [
      'only one round said that they are',
      { nodes: { 3: { 1: STALLED } }, backups: (s) => s === 0 },
      'have not been confirmed',
    ],
    [
      'they came in sync only after the fault',
      { nodes: { 3: { 1: STALLED } }, backups: (s) => s > 0 },
      'have not been confirmed',
    ],
    [
      'another member was lost since',
      { ...FIVE, nodes: { 2: { 1: 'down' }, 3: { 10: STALLED } }, backups: (s) => s < 1 },
      'i-2 has failed or left',
    ],
    [
      'another member was restarted since',
      {
        ...FIVE,
        nodes: { 2: { 1: 'down', 3: 'healthy' }, 3: { 20: STALLED } },
        backups: (s) => s < 1,
      },
      'i-2 has failed or left',
    ],
    [
      'another member is stalled too',
      { ...FIVE, nodes: { 2: { 1: STALLED }, 3: { 1: STALLED } } },
      'i-2 has failed or left',
    ],
    [
      'a member that joined later was lost',
      {
        ...FIVE,
        nodes: { 6: { 1: 'healthy', 8: 'down' }, 3: { 12: STALLED } },
        backups: (s) => s < 1,
      },
      'i-6 has failed or left',
    ],
    [
      'a member outside the group has left',
      { nodes: { 3: { 5: STALLED } }, outsiders: (s) => (s < 1 ? [9] : []), backups: (s) => s < 1 },
      '10.0.0.9 has failed or left',
    ],
    [
      'its own process is new',
      { nodes: { 3: { 1: 'down', 3: 'healthy', 20: STALLED } }, backups: (s) => s < 1 },
      'while it was a member',
    ],
  ])('is never killed, and is quarantined after 60 s, when %s', (_, timeline, why) => {
    const [stalledAtS] = Object.entries(timeline.nodes[3]!).find(([, look]) => look === STALLED)!;
    const dueS = Number(stalledAtS) + 60;
    const { blocks, reasons } = decide({ ...timeline, untilS: dueS - 1 });
    expect(blocks).toContain('I13 i-3');
    expect(reasons).toContain(why);
    const { kill, acts } = decide({ ...timeline, untilS: 90 });
    expect(kill).toBeNull();
    expect(acts).toContain(`${dueS} quarantine i-3`);
  });

  it.each<[string, Omit<Timeline, 'untilS'>]>([
    ['backups are in sync again after a loss', { ...FIVE, nodes: { 2: { 1: 'down' }, 3: { 20: STALLED } } }],
    [
      'a member has joined since, which costs no copy',
      { nodes: { 4: { 1: 'healthy' }, 3: { 20: STALLED } }, backups: (s) => s < 1 },
    ],
    ['a member outside the group is still there', { nodes: { 3: { 20: STALLED } }, outsiders: () => [9] }],
  ])('is evicted when %s', (_, timeline) => {
    expect(decide({ ...timeline, untilS: 30 }).kill).toBe('25 kill i-3');
  });

  it.each(['hung', 'off'] as const)('stays responsive while one prober finds it %s', (is) => {
    const nodes = {
      3: (s: number, observer: string) => (s < 1 ? 'healthy' : s >= 20 && observer === 'probe-b' ? is : STALLED),
    } as const;
    expect(decide({ nodes, backups: () => false, untilS: 60 })).toMatchObject({
      kill: null,
      blocks: ['I13 i-3'],
    });
  });

  it('is spared after a member outside the group was restarted', () => {
    const outsiders = (s: number) => (s < 1 || s >= 10 ? [9] : []);
    expect(decide({ nodes: { 3: { 20: STALLED } }, outsiders, backups: (s) => s < 1, untilS: 30 }).blocks).toEqual([
      'I13 i-3',
    ]);
  });

  it('stays responsive however long it stalls, also when it misses every third probe', () => {
    const nodes = {
      3: (s: number) => (s < 1 ? 'healthy' : s % 3 === 0 ? 'hung' : STALLED),
    } as const;
    expect(decide({ nodes, backups: () => false, untilS: 120 }).kill).toBeNull();
  });

  it('is evicted like any silent member once it hangs', () => {
    const timeline = {
      nodes: { 3: { 1: STALLED, 31: 'hung' } },
      backups: () => false,
      untilS: 45,
    } as const;
    expect(decide(timeline).kill).toBe('40 kill i-3');
  });
});

describe('members that cannot report on backups', () => {
  const stallsAt = (s: number, more: Timeline['nodes'] = {}) =>
    decide({ nodes: { ...more, 3: { [s]: STALLED } }, backups: () => null, untilS: s + 6 }).kill;

  it('count as in sync after 5 min in which every probe succeeded', () => {
    expect([stallsAt(270), stallsAt(290)]).toEqual([null, '295 kill i-3']);
  });

  it('begin those 5 min again after a missed probe', () => {
    expect(stallsAt(290, { 2: { 100: 'hung', 101: 'healthy' } })).toBeNull();
  });

  it('do not include members that report backups out of sync', () => {
    expect(decide({ nodes: { 3: { 320: STALLED } }, backups: () => false, untilS: 330 }).kill).toBeNull();
  });
});

describe('the backup check', () => {
  const askedAt = (timeline: Timeline): readonly number[] =>
    decide(timeline).steps.flatMap(({ state }, at) => (isAskingForBackups(activeGroupState(state)) ? [at - 20] : []));

  it('is requested at startup and after a membership change, until it is answered', () => {
    expect(askedAt({ nodes: { 4: { 30: 'healthy' } }, untilS: 60 })).toEqual([-19, 30, 31]);
  });

  it('is not requested during a stall, in which it would hang on every member', () => {
    const timeline = {
      ...FIVE,
      nodes: { 2: { 1: 'down' }, 3: { 10: STALLED } },
      backups: (s: number) => s < 1,
      untilS: 30,
    } as const;
    expect(askedAt(timeline).at(-1)).toBe(9);
  });

  it('is not requested from a single member, which has no backups whatever it reports', () => {
    const { last, steps } = decide({ size: 1, nodes: {}, untilS: 0 });
    expect(activeGroupState(last.state).backups?.members).toEqual([]);
    expect(steps.some(({ state }) => isAskingForBackups(activeGroupState(state)))).toBe(false);
  });
});

describe('an island', () => {
  it('is evicted when it left alone while backups were in sync', () => {
    expect(decide({ nodes: { 3: { 1: 'island' } }, untilS: 12 }).acts).toEqual(['7 deregister i-3', '7 kill i-3']);
  });

  it('of two members is deregistered and spared, even after the others are in sync again', () => {
    const { acts, blocks } = decide({ ...FIVE, nodes: { 4: { 1: 'island' }, 5: { 1: 'island' } }, untilS: 50 });
    expect(acts).toEqual(['7 deregister i-4', '7 deregister i-5']);
    expect(blocks).toEqual(['I13 i-4', 'I13 i-5']);
  });

  it("that was partitioned before Quorate's first probe is spared", () => {
    const { acts, blocks } = decide({
      nodes: { 3: { [-20]: 'island' } },
      policy: { startupGraceMs: 30_000 },
      untilS: 60,
    });
    expect([acts.map((each) => each.split(' ')[1]), blocks]).toEqual([['deregister'], ['I13 i-3']]);
  });

  it.each<[string, Timeline['nodes'], string]>([
    ['a new instance', { 4: { 1: 'island' } }, 'kill i-4'],
    ['a restarted process', { 3: { 1: 'down', 3: 'island' } }, 'kill i-3'],
  ])('that is %s and never joined holds none of the data, and is evicted', (_, nodes, kill) => {
    const timeline = {
      nodes,
      backups: () => false,
      policy: { startupGraceMs: 30_000, safetyDeadlineMs: 1 },
      untilS: 45,
    };
    expect(decide(timeline).kill).toContain(kill);
    // If the controller missed part of the time, the member may have joined and received data unobserved, so it is not
    // killed.
    const { state } = decide({ ...timeline, untilS: -1 }).last;
    expect(decide({ ...timeline, from: { s: 15, state }, untilS: 60 }).kill).toBeNull();
  });

  it('is not the partition that has more members outside the group', () => {
    const outsiders = (s: number, viewer: number) => (s < 1 || viewer === 3 ? [7, 8, 9] : []);
    const { acts, last } = decide({ nodes: { 3: { 1: 'island' } }, outsiders, untilS: 40 });
    expect([acts, last.cluster.condition, last.cluster.core]).toEqual([[], 'Split', ['i-3']]);
  });
});
