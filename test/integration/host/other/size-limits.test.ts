/** How a host reads the size limits of maps, in the forms of Hazelcast 2.x to 5.x. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { GOOD_HOST, goodFactsWith } from '../../../support/audit/fleet.ts';
import { groupScreen, prose } from '../../../support/audit/outputs.ts';
import { scriptOf } from '../../../support/host/documents.ts';

/** The functions of the deployed script. The shell itself stands in for a JVM that does not report its configuration. */
const SCRIPT = `set -u; SSM_Service=none SSM_Port=1 SSM_Cluster=dev
${scriptOf('read-member').replace(/^require_numbers Port\n.*/ms, '')}
running_settings() { :; }; has_second_member() { false; }; options_of() { echo "$OPTIONS"; }
tell_member $$; :`;

const read = (files: Readonly<Record<string, string>>, OPTIONS = ''): readonly string[] => {
  const cwd = mkdtempSync(join(tmpdir(), 'quorate-limits-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const env = { PATH: process.env['PATH'], OPTIONS };
  const output = execFileSync('bash', ['--norc', '-c', SCRIPT], { cwd, env, encoding: 'utf8' });
  return output.split('\n').flatMap((line) => line.trim() || []);
};

const linesOf = (limit: string | null): readonly string[] => [
  ...(limit?.endsWith('stored') ? ['map-store=sessions'] : []),
  'size-limits=read',
  ...(limit === null ? [] : [`size-limit=${limit}`]),
  'map=sessions 1 0',
  'map=next 1 0',
];

// biome-ignore lint/suspicious/noTemplateCurlyInString: Hazelcast's own syntax
const VARIABLE = '${limit}';
const EVICTION = '<eviction eviction-policy="LRU" max-size-policy="PER_NODE" size="1000"/>';
const LRU = '<eviction-policy>LRU</eviction-policy>';

describe.skipIf(process.platform !== 'linux')('a MapStore', () => {
  it.each([
    ['hazelcast.xml', '<hazelcast><map name="users"><map-store enabled="true"/></map><map name="next"/></hazelcast>'],
    ['hazelcast.yaml', 'map:\n  users:\n    map-store:\n      class-name: a.B\n  next:\n    backup-count: 1\n'],
  ])('is reported for a map without a size limit, in %s', (name, text) => {
    expect(read({ [name]: text })).toContain('map-store=users');
  });
});

describe.skipIf(process.platform !== 'linux')('a size limit', () => {
  it.each([
    [EVICTION, 'PER_NODE 1000'],
    [`<eviction\n size = '85' max-size-policy='FREE_HEAP_SIZE' eviction-policy='LFU'></eviction>`, 'FREE_HEAP_SIZE 85'],
    ['<eviction size="9" eviction-policy="RANDOM"/>', 'default 9'],
    ['<eviction size="9" eviction-policy="NONE" comparator-class-name="a.B"/>', 'default 9'],
    ['<eviction size="9"/>', null],
    ['<eviction eviction-policy="LRU"/>', null],
    [EVICTION.replace('LRU', 'NONE'), null],
    [EVICTION.replace('1000', '0'), null],
    [EVICTION.replace('1000', '2147483647'), null],
    [EVICTION.replace('1000', VARIABLE), 'PER_NODE ?'],
    [EVICTION.replace('LRU', VARIABLE), 'PER_NODE ?'],
    [EVICTION.replace('PER_NODE', VARIABLE), '? 1000'],
    [EVICTION.replace('LRU', 'NONE').replace('1000', VARIABLE), null],
    [`${LRU}<max-size policy="PER_PARTITION"> 50 </max-size>`, 'PER_PARTITION 50'],
    [`<max-size policy="used_heap_size">512M</max-size>${LRU}`, 'used_heap_size 512M'],
    [`${LRU}<max-size>9</max-size>`, 'default 9'],
    ['<max-size>9</max-size><map-eviction-policy-class-name>a.B</map-eviction-policy-class-name>', 'default 9'],
    ['<max-size>9</max-size><eviction-percentage>25</eviction-percentage>', null],
    ['<max-size>9</max-size><eviction-policy>none</eviction-policy>', null],
    [`${LRU}<max-size policy="cluster_wide_map_size">0</max-size>`, null],
    [`<!-- ${EVICTION} -->`, null],
    [`<near-cache name="a">${EVICTION}${LRU}<max-size>9</max-size></near-cache>`, null],
    [`<query-caches><query-cache name="a">${EVICTION}</query-cache></query-caches>`, null],
    [`${EVICTION}<near-cache><eviction eviction-policy="NONE" size="5"/></near-cache>`, 'PER_NODE 1000'],
    [`<near-cache/><query-caches></query-caches>${EVICTION}`, 'PER_NODE 1000'],
    [`${EVICTION}<map-store><class-name>a.B</class-name></map-store>`, 'PER_NODE 1000 stored'],
    [`${EVICTION}<map-store enabled="false"></map-store>`, 'PER_NODE 1000'],
  ])('in XML: %s', (inside, limit) => {
    const others = `<cache name="a">${EVICTION}</cache><queue name="a"><max-size>9</max-size></queue>`;
    const xml = `<hazelcast>${others}<map name="sessions">${inside}</map>${others}<map name="next"/></hazelcast>`;

    expect(read({ 'hazelcast.xml': xml })).toEqual(['configuration=file', ...linesOf(limit)]);
  });

  it.each([
    ['eviction:\n  eviction-policy: LRU\n\n# size: 1\n  max-size-policy: "PER_NODE"\n  size: 9 # each', 'PER_NODE 9'],
    ['eviction: &limit { size: 9, eviction-policy: LFU }', 'default 9'],
    ['eviction: {\n  "size":9,\n  "comparator-class-name": "a.B"\n  }', 'default 9'],
    ['eviction:\r\n  size: 9\r\n  eviction-policy: LRU\r', 'default 9'],
    ['eviction: { size: 9, eviction-policy: NONE }', null],
    ['eviction: { size: 0, eviction-policy: LRU }', null],
    [`eviction: { size: ${VARIABLE}, eviction-policy: LRU }`, 'default ?'],
    ['max-size:\n  policy: USED_HEAP_SIZE\n  max-size: 512\neviction-policy: LRU', 'USED_HEAP_SIZE 512'],
    ['max-size: { max-size: 9 }\nmap-eviction-policy-class-name: a.B', 'default 9'],
    ['near-cache:\n  eviction: { size: 9, eviction-policy: LRU }', null],
    ['indexes:\n- type: HASH\n  attributes: [a, b]\neviction: { size: 9, eviction-policy: LRU }', 'default 9'],
    ['eviction: { size: 9, eviction-policy: LRU }\nmap-store:\n  class-name: a.B', 'default 9 stored'],
    ['map-store: { enabled: false }\neviction: { size: 9, eviction-policy: LRU }', 'default 9'],
  ])('in YAML: %j', (inside, limit) => {
    const cache = '  cache:\n    a:\n      eviction: { size: 5, eviction-policy: LRU }';
    const maps = `  map:\n    sessions:\n${inside.replace(/(?<=^|\n)(?!#)/g, '      ')}\n    next: {}`;

    expect(read({ 'hazelcast.yaml': `hazelcast:\n${maps}\n${cache}\n` })).toEqual(linesOf(limit));
  });

  it('comes with the name, backups and merge policy of its map in YAML, and with no secret', () => {
    const yaml = `---
properties: { secret: "<map name='hunter2'/>" }
map:
  spring:session:sessions:
    backup-count: 0
    async-backup-count: 2
    merge-policy: { class-name: com.hazelcast.spi.merge.DiscardMergePolicy }
    map-store: { enabled: false, properties: { password: hunter2 } }
  '*a & "b"': { backup-count: 2 }
  ${VARIABLE}: {}`;

    expect(read({ 'own.yml': yaml, 'hazelcast.xml': '<map name="a"/>' }, '-Dhazelcast.config=own.yml')).toEqual([
      'size-limits=read',
      'map=spring:session:sessions 0 2 DiscardMergePolicy',
      'map=*a%20%26amp%3B%20%26quot%3Bb%26quot%3B 2 0',
      'map=? 1 0',
    ]);
  });

  it('is read from the file that Hazelcast prefers, and from none if there is none', () => {
    const yaml = { 'hazelcast.yml': 'map: { b: {} }' };

    expect(read({ ...yaml, 'hazelcast.xml': '<map name="a"/>' })).toContain('map=a 1 0');
    expect(read(yaml)).toContain('map=b 1 0');
    expect([read({}), read(yaml, '-Dhazelcast.config=missing.yml')]).toEqual([[], []]);
  });

  it('on the map of sessions is a finding of the audit', () => {
    const lines = read({ 'hazelcast.xml': `<hazelcast><map name="sessions">${EVICTION}</map></hazelcast>` });
    const host = GOOD_HOST.replace(/size-limits=.*\n.*/, lines.slice(1).join('\n'));

    expect(prose(groupScreen(goodFactsWith.hosts(GOOD_HOST, host)))).toMatch(
      /1 finding .* Remove the size limit .* Found a size limit is set for sessions \(PER_NODE 1000\)/,
    );
  });
});
