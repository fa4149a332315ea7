/** A figure from a source that may be incomplete is marked, and the assumption is named. */
import { describe, expect, it } from 'vitest';
import { auditOf } from '../../../../src/doctor/audit/audit.ts';
import { CONTROLLER, GOOD_FACTS, goodFactsWith, hostsWith } from '../../../support/audit/fleet.ts';
import { fleetScreen, groupScreen, lookWith, pageWith, prose } from '../../../support/audit/outputs.ts';

const { hosts, known } = goodFactsWith;
const HANG = /a member hangs [^*"]*?\d ?s\*/;
const LOSS = /two members fail together (none\* )?(none|33 %)\*/;
const TWO_BACKUPS = hosts('sessions 1', 'default 2');

describe.each([
  ["the heartbeat timeout is Hazelcast's default", hosts(/hazelcast.max.*/, ''), HANG],
  ['the configuration file is in effect', hosts(/=member(.*)sessions 1/s, '=file$1default 2'), LOSS],
  ['the entries have their configured backups', TWO_BACKUPS, LOSS],
  ['asynchronous backups have caught up', hosts('sessions 1 0', 'default 0 2'), LOSS],
  ['no session is evicted', hosts('map=', 'size-limit=PER_PARTITION 50\nmap='), LOSS],
  ['each zone is a partition group', hosts('ZONE_AWARE', 'CUSTOM'), LOSS],
])('that %s', (what, changes, figure) => {
  it('is marked in every output', () => {
    for (const text of [groupScreen(changes), fleetScreen(changes), pageWith(changes)].map(prose)) {
      expect(text).toMatch(figure);
      expect(text).toContain(what);
      expect(text).toMatch(/no findings, on \d assumption/i);
    }
  });

  it('is in the JSON, and changes no exit code', () => {
    const { verdict, unread } = lookWith(changes);

    expect(unread).toContainEqual({ what, why: expect.any(String), isAssumed: true });
    expect(verdict).toBe('fine');
  });
});

it('marks nothing where every setting was read', () => {
  expect(groupScreen({}) + fleetScreen({})).not.toMatch(/\*|assum/i);
});

it('assumes no backups that the controller has counted', () => {
  const controller = known({ ...CONTROLLER, isCounted: true as const });

  expect(auditOf({ ...GOOD_FACTS, ...TWO_BACKUPS, controller }).unread).toEqual([]);
});

it('marks the figures if only some hosts were read', () => {
  expect(prose(groupScreen({ hosts: known(hostsWith((text) => text).slice(0, 1)) }))).toMatch(HANG);
});
