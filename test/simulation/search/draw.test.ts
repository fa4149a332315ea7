import { describe, expect, it } from 'vitest';
import { PROFILE_NAMES } from '../../../src/config/profiles.ts';
import { AWS_READS, type Fault, type Trouble } from '../world/faults.ts';
import { policyOf } from '../world/policies.ts';
import { Truth } from '../world/world.ts';
import { drawStory } from './draw.ts';
import { scriptOf } from './stories.ts';

/** About as many stories as a search of 30 minutes plays. */
const STORIES = Array.from({ length: 4_000 }, (_, number) => drawStory(1, number));
const SCRIPTS = STORIES.map(scriptOf);
const TROUBLES = STORIES.flatMap(({ troubles }) => troubles);

type Of<What extends Trouble['what']> = Trouble & { what: What };
const drawn = <What extends Trouble['what']>(what: What) =>
  TROUBLES.filter((each): each is Of<What> => each.what === what);

/** The type checker fails until a new kind is listed here, and the test then fails until the kind is drawn. */
const all = <Kind extends string>() => {
  return <const Listed extends readonly Kind[]>(
    ...kinds: Listed & ([Kind] extends [Listed[number]] ? unknown : never)
  ) => new Set<Kind>(kinds);
};

describe('the search draws', () => {
  it('every kind of fault', () => {
    // An event is a story's own code, and no fault.
    const kinds = all<Exclude<Trouble['what'], 'event'>>()(
      ...(['strain', 'service', 'node', 'scaleIn', 'console', 'detach', 'ended', 'spot', 'terminating'] as const),
      ...(['refresh', 'refreshRollback', 'badRelease', 'listener', 'discovery', 'noCapacity', 'scaleOut'] as const),
      ...(['groupUntagged', 'groupDeleted', 'groupUnreadable', 'membersUnreadable', 'targetsBlocked'] as const),
      ...(['applicationPortBlocked', 'application', 'severed', 'untagged', 'kept', 'agentDown', 'outsider'] as const),
      'memberPortBlocked',
      ...(['link', 'command', 'cut', 'rolling', 'torn', 'lossy', 'blind', 'inventoryError', 'routingError'] as const),
      ...(['stale', 'leftOut', 'symptoms', 'answer', 'die', 'slow', 'pause', 'slowBackupAnswer'] as const),
      ...(['instanceStop', 'scalingSuspended', 'targetGroupDetached', 'deregistered', 'badLaunch'] as const),
      ...(['patching', 'allLinks', 'unread', 'packetLoss', 'load', 'busy', 'warmUp', 'deployment'] as const),
    );
    expect(new Set(TROUBLES.map(({ what }) => what))).toEqual(kinds);
  });

  it('every fault of a process, and every kind of restart', () => {
    expect(new Set(drawn('node').map(({ fault }) => fault.kind))).toEqual(
      all<Fault['kind']>()('pause', 'waves', 'hang', 'zombie', 'kill', 'exit', 'crashLoop', 'offline', 'hostGone'),
    );
    expect(new Set(drawn('strain').map(({ on }) => on))).toEqual(
      all<Of<'strain'>['on']>()('member', 'partition', 'all'),
    );
    expect(new Set(drawn('service').map(({ how }) => how))).toEqual(
      all<Of<'service'>['how']>()('restart', 'stop', 'unclearStop', 'reboot'),
    );
  });

  it('every command', () => {
    expect(new Set(drawn('command').map(({ kind }) => kind))).toEqual(
      all<Of<'command'>['kind']>()('evict', 'replace', 'restart', 'failover', 'move', 'abort', 'retire', 'release'),
    );
  });

  it('every read of AWS, and every bad launch', () => {
    expect(new Set(drawn('unread').map(({ read }) => read))).toEqual(new Set(AWS_READS));
    expect(new Set(drawn('badLaunch').map(({ as }) => as))).toEqual(
      all<Of<'badLaunch'>['as']>()('stuckHook', 'userDataFails'),
    );
  });

  it('every mode, profile, preference and failover', () => {
    expect(new Set(SCRIPTS.map((each) => policyOf(each).mode))).toEqual(new Set(['shadow', 'act']));
    expect(new Set(SCRIPTS.map((each) => policyOf(each).prefer))).toEqual(new Set(['data', 'mitigation']));
    expect(new Set(SCRIPTS.map(({ profile = 'balanced' }) => profile))).toEqual(new Set(PROFILE_NAMES));
    expect(new Set(SCRIPTS.map(({ failover }) => failover))).toEqual(new Set(['never', 'tell', 'rebuild', 'standby']));
  });

  it.each(['isRestOff', 'hasElbChecks', 'readsMetrics', 'ticksRarely', 'restartsAlways', 'isUnitDisabled'] as const)(
    'fleets with and without %s',
    (setting) => {
      expect(new Set(SCRIPTS.map((each) => each[setting] === true))).toEqual(new Set([true, false]));
    },
  );

  it('every size of fleet up to 21 members, and larger ones up to 50', () => {
    const sizes = SCRIPTS.map(({ nodes }) => nodes);
    expect(sizes).toEqual(expect.arrayContaining(Array.from({ length: 21 }, (_, n) => n + 1)));
    expect(Math.max(...sizes)).toBeGreaterThan(45);
    expect(Math.max(...sizes)).toBeLessThanOrEqual(50);
  });
});

it('half of the stories are ordinary', () => {
  const ordinary = SCRIPTS.filter(({ hasTwin }) => hasTwin);
  const valuesOf = (read: (script: (typeof SCRIPTS)[number]) => unknown) => new Set(ordinary.map(read));

  expect(ordinary).toHaveLength(SCRIPTS.length / 2);
  expect(valuesOf(({ nodes }) => nodes)).toEqual(new Set([3, 4, 5, 6, 7, 9]));
  expect(valuesOf(({ backupCount = 1 }) => backupCount)).toEqual(new Set([1, 2]));
  expect(ordinary.filter(({ placesByZone }) => placesByZone).length / ordinary.length).toBeCloseTo(0.5, 1);
  expect(valuesOf(({ hasElbChecks = false }) => hasElbChecks)).toEqual(new Set([true, false]));
  expect(valuesOf(({ profile = 'balanced' }) => profile)).toEqual(new Set(['balanced', 'fast']));
  const withoutLife = STORIES.filter(({ kind }, number) => kind === 'ordinary' && number % 5 !== 4);
  expect(new Set(withoutLife.map(({ troubles }) => troubles.length))).toEqual(new Set([1, 2, 3, 4]));
  expect(valuesOf(({ zones = 3, placesByZone }) => placesByZone && zones)).toEqual(new Set([false, 2, 3]));
  expect(valuesOf(({ troubles }) => troubles.some(({ what }) => what === 'membersUnreadable')).size).toBe(2);
});

it.each(['offline', 'hostGone'])('the fault %s of a whole zone has a twin, with either placement', (kind) => {
  const scripts = SCRIPTS.filter(({ hasTwin, troubles }) => hasTwin && troubles.length === 3).filter((script) => {
    const { nodes } = new Truth(script);
    const struck = script.troubles.flatMap((each) =>
      each.what === 'node' && each.fault.kind === kind ? [nodes[each.node]] : [],
    );
    return struck.length > 0 && nodes.every((node) => struck.includes(node) === (node.zone === struck[0]?.zone));
  });
  expect(new Set(scripts.map(({ placesByZone }) => placesByZone))).toEqual(new Set([true, false]));
});

it('a seed and a number determine a story, and no two wide stories with several faults share them', () => {
  expect(drawStory(1, 7)).toEqual(STORIES[7]);
  expect(drawStory(2, 7)).not.toEqual(STORIES[7]);
  const lists = STORIES.filter(({ kind, troubles }) => kind === 'wide' && troubles.length > 2).map(({ troubles }) =>
    JSON.stringify(troubles),
  );
  expect(new Set(lists).size).toBe(lists.length);
});
