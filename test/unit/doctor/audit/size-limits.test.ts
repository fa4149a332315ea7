/** Which size limits are findings, and which are only named. test/integration/host/other/size-limits.test.ts reads them. */
import { expect, it } from 'vitest';
import type { Fleet } from '../../../../src/config/fleet.ts';
import { auditOf } from '../../../../src/doctor/audit/audit.ts';
import { GOOD_FACTS, GOOD_HOST, goodFactsWith } from '../../../support/audit/fleet.ts';
import { groupScreen, lookWith, prose } from '../../../support/audit/outputs.ts';

const free = (name: string): string => `map=${name} 1 0`;
const limited = (name: string, limit = 'PER_NODE 1000'): string => `size-limit=${limit}\n${free(name)}`;
const auditWith = (maps: readonly string[], fleet: Partial<Fleet> = {}) =>
  auditOf({
    ...GOOD_FACTS,
    ...goodFactsWith.hosts(/map=.*/, maps.join('\n')),
    fleet: { ...GOOD_FACTS.fleet, sessions: null, ...fleet },
  });
const CARTS = { sessions: { maps: ['carts'] } as never };
const VERSION_2 = { member: { ...GOOD_FACTS.fleet.member, version: '2.x' as const } };

it.each([
  ['spring:session:sessions (PER_NODE 1000)', [free('default'), limited('spring:session:sessions')], {}],
  ['serviceTicketsCache (USED_HEAP_PERCENTAGE 85)', [limited('serviceTicketsCache', 'USED_HEAP_PERCENTAGE 85')], {}],
  ['default (PER_NODE 9)', [limited('default', 'default 9'), limited('products')], {}],
  ['* (PER_NODE 1000)', [free('default'), limited('*')], {}],
  ['spring:* (PER_NODE 1000)', [limited('spring:*')], {}],
  ['sessions (used_heap_size 512M)', [limited('sessions', 'used_heap_size 512M')], VERSION_2],
  ['carts (PER_NODE 1000)', [limited('sessions'), limited('carts')], CARTS],
  ['c* (PER_NODE 1000)', [free('default'), limited('c*')], CARTS],
  ['default (PER_NODE 1000)', [limited('default'), free('sessions')], CARTS],
])('finds the limit of %s', (text, maps, fleet) => {
  expect(auditWith(maps, fleet).findings).toMatchObject([
    { name: 'size limit', read: `a size limit is set for ${text}`, requires: ['a rolling restart'] },
  ]);
});

it.each([
  ['products (PER_NODE 1000)', [limited('products'), free('default')], {}],
  ['products (a placeholder)', [limited('products', 'PER_NODE ?')], {}],
  ['default (PER_NODE 1000)', [limited('default'), free('sessions')], {}],
  ['sessions (PER_PARTITION 50)', [limited('sessions', 'PER_PARTITION 50')], {}],
  ['sessions (PER_NODE 1000)', [limited('sessions', 'PER_NODE 1000 stored')], {}],
  ['sessions (cluster_wide_map_size 9)', [limited('sessions', 'default 9')], VERSION_2],
  ['sessions (partitions_wide_map_size 9)', [limited('sessions', 'partitions_wide_map_size 9')], VERSION_2],
])('only names the limit of %s', (text, maps, fleet) => {
  expect(auditWith(maps, fleet)).toMatchObject({
    verdict: 'fine',
    unread: [{ what: 'no session is evicted', why: expect.stringContaining(text), isAssumed: true }],
  });
});

it.each([
  ['a map that the fleets file does not name', [limited('default'), limited('c*'), free('carts')], CARTS],
  ["Hazelcast's own maps", [limited('__sql.catalog'), free('sessions')], {}],
])('ignores the limit of %s', (_, maps, fleet) => {
  expect(auditWith(maps, fleet)).toMatchObject({ verdict: 'fine', unread: [] });
});

it.each(['PER_NODE ?', '? 1000', '', 'PER_NODE \u001b[2J'])('cannot tell from the limit %j', (limit) => {
  const { verdict, unread } = auditWith([limited('sessions', limit)]);

  expect([verdict, unread[0]?.what]).toEqual(['unknown', expect.stringMatching(/^the size limit of the sessions on /)]);
});

it('calls no limited map fine, wherever SSM cuts the output', () => {
  const maps = `${free('default')}\n${limited('carts')}\ndone`;
  const verdicts = Array.from({ length: maps.length + 1 }, (_, length) => {
    const hosts = goodFactsWith.hosts(GOOD_HOST, GOOD_HOST.replace(/map=.*/s, maps.slice(0, length)));
    return auditOf({ ...GOOD_FACTS, ...hosts, fleet: { ...GOOD_FACTS.fleet, ...CARTS } }).verdict;
  });

  expect(new Set(verdicts)).toEqual(new Set(['unknown', 'unhealthy']));
});

it('marks the lost sessions as assumed beside a limit', () => {
  expect(prose(groupScreen(goodFactsWith.hosts(/map=.*/, limited('products'))))).toMatch(/fail together 33 %\*/);
});

it('finds a limit in a YAML file, whose other settings stay unread', () => {
  const maps = 'size-limit=PER_NODE 1000\nmap=sessions 0 0\ndone';

  const { changes, unread } = lookWith(goodFactsWith.hosts(/configuration=.*/s, maps));

  expect(changes.map(({ name }) => name)).toEqual(['no backups', 'size limit']);
  expect(unread.map(({ what }) => what)).toEqual(
    expect.arrayContaining([
      expect.stringMatching(/^Hazelcast's configuration/),
      'the configuration file is in effect',
    ]),
  );
});
