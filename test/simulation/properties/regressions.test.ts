/** Stories that long runs have found, each with the invariant that it broke. */
import { expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import { wideStory } from '../search/stories.ts';
import { drive } from '../world/drive.ts';
import { HEALTHY_FLEET } from '../world/fleet.ts';
import { NEVER } from '../world/node.ts';
import { playHealed, playTempted } from '../world/random-stories.ts';

const at = (seconds: number): number => T0 + seconds * 1_000 + 137;
const STRAIN = { what: 'strain', node: 1, isPartial: false, staggerMs: 0, lastsMs: NEVER } as const;

it('a member that AWS omits from its answers causes a page, and no failover', async () => {
  const { played, flaws } = await playTempted([
    { ...HEALTHY_FLEET, nodes: 1, bootMs: 5_000, failover: 'standby' },
    [{ at: at(171), what: 'leftOut', node: 0, lastsMs: 60_000 }],
  ]);
  expect(flaws).toEqual([]);
  expect(played.acts).toEqual([]);
  expect(played.reports.some(({ message }) => message?.moment === 'person')).toBe(true);
});

it('a rare tick that a resume overtakes is repeated, so that a recovery is not missed', async () => {
  const { played } = await playTempted([
    { ...HEALTHY_FLEET, nodes: 2, bootMs: 30_000, heartbeatMs: 10_000, ticksRarely: true },
    [
      { at: at(119), what: 'node', node: 1, fault: { kind: 'zombie', goodIn10: 0 } },
      { at: at(138), what: 'service', nodes: [1], how: 'reboot', downMs: 40_000, bootMs: 3_000 },
      { at: at(143), what: 'pause', lastsMs: 47_000 },
      { at: at(299), what: 'service', nodes: [1], how: 'restart', downMs: 0, bootMs: 20_000 },
    ],
  ]);
  expect(played.acts).toEqual([]);
});

it('a victim that an operator detaches is not terminated, and blocks no other eviction', async () => {
  const { played } = await playHealed([
    { ...HEALTHY_FLEET, nodes: 6, bootMs: 30_000, heartbeatMs: 20_000, resyncMs: 2_000 },
    [
      { at: at(64), what: 'node', node: 0, fault: { kind: 'hostGone' } },
      { at: at(76), what: 'detach', node: 0 },
      { at: at(108), what: 'node', node: 2, fault: { kind: 'hang' } },
    ],
  ]);
  const replaced = played.acts.filter(({ act }) => ['replace', 'terminate'].includes(act.kind));
  expect(replaced).toMatchObject([{ act: { target: { instanceId: 'i-4' } } }]);
  // The hung member is out after its tolerance. Its replacement waits for new backups.
  expect(played.acts.findLast(({ act }) => act.kind === 'quarantine')?.atMs).toBeLessThan(at(122));
  expect(replaced[0]?.atMs).toBeLessThan(at(135));
  expect(played.reports.at(-1)).toMatchObject({ inFlight: null, finishing: [] });
});

it('an island that merges back is not replaced before its data has a backup', async () => {
  const { flaws } = await playHealed([
    {
      ...HEALTHY_FLEET,
      nodes: 7,
      bootMs: 150_000,
      heartbeatMs: 20_000,
      resyncMs: 45_000,
      seed: 10,
    },
    [
      { at: at(73), what: 'node', node: 1, fault: { kind: 'zombie', goodIn10: 4 } },
      { at: at(115), what: 'node', node: 5, fault: { kind: 'pause', lastsMs: 12_000 } },
      { at: at(120), what: 'answer', act: 'kill', as: 'failed', times: 1 },
      { at: at(51), what: 'leftOut', node: 8, lastsMs: 1_000 },
    ],
  ]);
  expect(flaws).toEqual([]);
});

it("a kill that lands just after a recovery is not taken for an operator's stop", async () => {
  const { flaws } = await playHealed([
    {
      ...HEALTHY_FLEET,
      nodes: 2,
      bootMs: 150_000,
      heartbeatMs: 20_000,
      resyncMs: 2_000,
      seed: 2_147_483_642,
      failover: 'standby',
    },
    [
      { ...STRAIN, at: at(21), on: 'member', node: 0, delayMs: NEVER, lastsMs: 3_000 },
      { at: at(27), what: 'service', nodes: [1], how: 'reboot', downMs: 10_000, bootMs: 3_000 },
      { at: at(110), what: 'console', node: 8 },
      { ...STRAIN, at: at(164), on: 'member', node: 7, delayMs: 3_000, lastsMs: 12_000 },
      { at: at(188), what: 'blind', observer: 'probe-b', lastsMs: 23_000 },
      { at: at(237), what: 'node', node: 8, fault: { kind: 'hostGone' } },
    ],
  ]);
  expect(flaws).toEqual([]);
});

it('a rare tick without an inventory and one with slow members cause no page', async () => {
  const { played } = await playTempted([
    { ...HEALTHY_FLEET, nodes: 3, ticksRarely: true },
    [
      { at: at(177), what: 'inventoryError', lastsMs: 5_000 },
      { ...STRAIN, at: at(185), on: 'all', delayMs: 1_200, lastsMs: 60_000 },
    ],
  ]);
  expect(played.reports.flatMap(({ message }) => message?.moment ?? [])).not.toContain('person');
});

it('an eviction is reported although a booting instance makes the cluster look as if it were forming', async () => {
  const { played } = await playTempted([
    { ...HEALTHY_FLEET, nodes: 3, bootMs: 150_000, startAtMs: T0 + 90_000 },
    [
      { at: at(72), what: 'console', node: 2 },
      { at: at(160), what: 'node', node: 0, fault: { kind: 'zombie', goodIn10: 0 } },
    ],
  ]);
  const { cluster, message } = played.reports.find((each) => each.message !== undefined) ?? {};
  expect([cluster?.condition, message?.topic]).toEqual(['Forming', 'member']);
});

it('a loss of quorum pages although a booting instance makes the cluster look as if it were forming', async () => {
  const { played } = await playTempted([
    { ...HEALTHY_FLEET, nodes: 3, bootMs: 150_000, failover: 'never' },
    [
      { at: at(72), what: 'console', node: 2 },
      { at: at(100), what: 'node', node: 0, fault: { kind: 'kill' } },
    ],
  ]);
  const page = played.reports.find(({ message }) => message?.topic === 'lost');
  expect([page?.cluster.condition, page?.message?.moment]).toEqual(['Forming', 'person']);
  expect(page?.atMs).toBeLessThan(at(130));
});

it('a second deregistration of a target that is already out is no harm', async () => {
  const { script } = wideStory('out', { nodes: 2, heartbeatMs: 20_000, profile: 'fast', ssmMs: [8_000, 8_000] }, [
    { at: at(23), what: 'severed', nodes: [1], lastsMs: 90_000 },
    { at: at(33), what: 'node', node: 0, fault: { kind: 'pause', lastsMs: 25_000 } },
  ]);
  const { acts, wrongs } = await drive(script);
  expect(acts.filter(({ act }) => act.kind === 'deregister').length).toBeGreaterThan(1);
  expect(wrongs).toEqual([]);
});
