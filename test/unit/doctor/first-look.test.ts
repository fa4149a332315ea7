/** The answer of `quorate audit --group` for groups of every kind, from facts that were already read. */
import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import type { GroupSettings } from '../../../src/aws/inventory/group-settings.ts';
import { firstLookLines } from '../../../src/cli/first-look/lines.ts';
import { renderFirstLook } from '../../../src/cli/first-look/page.ts';
import { fitSentences } from '../../../src/cli/first-look/words.ts';
import { processTerminal } from '../../../src/cli/shared/terminal.ts';
import { readHostText } from '../../../src/doctor/audit/host-text.ts';
import type { GroupReading } from '../../../src/doctor/first-look/facts.ts';
import { type FirstLook, firstLookOf } from '../../../src/doctor/first-look/first-look.ts';
import type { HostsReading } from '../../../src/doctor/first-look/hosts.ts';
import { auditScript } from '../../../src/doctor/first-look/script.ts';
import { GOOD_HOST, GROUP, goodFactsWith, TARGETS } from '../../support/audit/fleet.ts';
import { IDS } from '../../support/aws/wire-fleet.ts';
import { scriptOf } from '../../support/host/documents.ts';

const { known } = goodFactsWith;

const GOOD = `port=5701\nservice=api.service\nversion=5.7.0\n${GOOD_HOST}`;
const UNTUNED = GOOD.replace('hazelcast.max.no.heartbeat.seconds=60\n', '')
  .replace('ExitOnOutOfMemoryError=yes', 'hazelcast.max.no.heartbeat.seconds=300')
  .replace('Restart=always', 'Restart=no');
const TUNED = GOOD.replace('seconds=60', 'seconds=10\nhazelcast.heartbeat.interval.seconds=1');

const read = (...texts: readonly string[]): HostsReading => ({
  status: 'read',
  problem: null,
  hosts: IDS.map((id, index) => readHostText(id, texts[index] ?? texts[0] ?? '')),
});
const NOT_ASKED: HostsReading = { status: 'not asked', problem: null, hosts: [] };

const lookAt = (
  hosts: HostsReading,
  group: Partial<GroupSettings> = {},
  around: Partial<GroupReading['around']> = {},
): FirstLook =>
  firstLookOf({
    region: 'eu-central-1',
    group: { ...GROUP, name: 'api-servers', tag: null, checkTypes: ['EC2'], ...group } as GroupSettings,
    around: {
      hooks: known([]),
      pooled: known(0),
      schedule: known([]),
      targetGroups: known([TARGETS]),
      agents: known(IDS),
      ...around,
    },
    hosts,
  });

const screenOf = (report: FirstLook, verbose = false): string =>
  firstLookLines(report, { verbose }, { ...processTerminal, colours: false }).join('\n');

const SCREENS: Readonly<Record<string, FirstLook>> = {
  untuned: lookAt(read(UNTUNED)),
  'only AWS': lookAt(NOT_ASKED),
  'tuned, and one host differs': lookAt(read(TUNED, TUNED, TUNED.replace('5.7.0', '5.5.0'))),
  'no SSM': lookAt({ status: 'no SSM', problem: 'no agent is online', hosts: [] }, {}, { agents: known([]) }),
  'stopped at an error': lookAt({ status: 'failed', problem: `${IDS[1]}: no ss`, hosts: read(GOOD).hosts.slice(0, 1) }),
  'no Hazelcast': lookAt({ status: 'no Hazelcast', problem: `${IDS[0]}: no JVM listens`, hosts: [] }),
  empty: lookAt(NOT_ASKED, { instances: [] }),
};

describe('the screen', () => {
  it('answers for every kind of group', async () => {
    const all = Object.entries(SCREENS).map(
      ([name, report]) => `=== ${name}: ${report.verdict}\n${screenOf(report)}\n`,
    );

    await expect(all.join('\n')).toMatchFileSnapshot('golden/first-look.txt');
  });

  it.each(Object.entries(SCREENS))('has 80 columns, except for a value to paste: %s', (_, report) => {
    const long = screenOf(report)
      .split('\n')
      .filter((line) => line.length > 80 && !/^ +--\S+ \S+( \\)?$/.test(line));

    expect(long).toEqual([]);
  });
});

it('never calls a group fine, or Quorate a fit, whose hosts were not read', () => {
  const quick = { ...TARGETS, check: { intervalS: 5, timeoutS: 2, failures: 2, successes: 2 } };

  const { verdict, fit, outlook } = lookAt(NOT_ASKED, {}, { targetGroups: known([quick]) });

  expect([verdict, fit?.verdict]).toEqual(['unknown', 'unknown']);
  expect(outlook?.outages.map(({ today }) => today)).toEqual(['unknown', 'unknown', 'never', 'unknown', 10]);
});

it.each([
  ['an untuned group', lookAt(read(UNTUNED)), 'fits', []],
  ['a tuned group', lookAt(read(TUNED)), 'adds little', []],
  ['a tuned group on 3.x', lookAt(read(TUNED.replace('5.7.0', '3.12.13'))), 'adds little', ['3.x']],
  ['a single member', lookAt(read(GOOD), { instances: GROUP.instances.slice(0, 1) }), 'does not fit', ['single']],
  ['members that refuse a client', lookAt(read(GOOD.replace('=member', '=file'))), 'unknown', ['--cluster']],
])('judges the fit for %s', (_, { fit }, verdict, limits) => {
  expect(fit).toMatchObject({ verdict, limits: limits.map((words) => expect.stringContaining(words)) });
});

it('counts on systemd or Auto Scaling to bring a single member back', () => {
  const { outlook } = lookAt(read(GOOD), { instances: GROUP.instances.slice(0, 1), checkTypes: ['ELB'] });

  expect(outlook?.outages.filter(({ today }) => typeof today !== 'number')).toEqual([]);
});

it('credits Quorate alone only with what the tuning of the benchmark does not end', () => {
  const { fit } = lookAt(read(UNTUNED));

  expect(fit && fitSentences(fit)).toEqual([
    'Compared with tuning alone, it helps with stuck threads.',
    expect.stringMatching(/^A heartbeat timeout of 10 s would end hangs and lost hosts in 21 s without Quorate/),
    'It adds little for Metaspace leaks and crashes.',
  ]);
});

it('lists a change once, if another includes it', () => {
  const { changes } = lookAt(read(UNTUNED.replace('MaxMetaspaceSize=256m', '')));

  expect(changes.flatMap(({ flags }) => flags).filter((flag) => flag.includes('ExitOn'))).toHaveLength(1);
});

it('escapes names on the page, which has no script', () => {
  const page = renderFirstLook(lookAt(read(UNTUNED), { name: '<script>x</script>' }), {
    style: '',
    version: '1',
    atMs: 0,
  });

  expect(page).not.toContain('<script');
  expect(page).toContain('-XX:+ExitOnOutOfMemoryError');
});

describe('the page', () => {
  const pageOf = (report: FirstLook): string => renderFirstLook(report, { style: '', version: '1', atMs: 0 });

  it.each(Object.entries(SCREENS))('keeps each instance ID on one line: %s', (_, report) => {
    expect(pageOf(report)).not.toMatch(/(?<!nowrap">)\bi-0/);
  });

  it('adds to the fixes only how long to wait between restarts', () => {
    const page = pageOf(lookAt(read(UNTUNED)));

    expect(page).not.toContain('Change the launch template');
    expect(page).toContain('wait until Hazelcast reports the cluster as safe');
  });
});

describe('a line to paste', () => {
  const inTwoZones = { instances: GROUP.instances.map((each, n) => ({ ...each, zone: `zone-${n % 2}` })) };
  const firstOf = (report: FirstLook): FirstLook => ({ ...report, changes: report.changes.slice(0, 1) });
  const unzoned = firstOf(lookAt(read(GOOD.replace('ZONE_AWARE', 'no')), inTwoZones));
  const OUTPUTS = {
    screen: (report: FirstLook) => screenOf(report, true).replace(/\s+/g, ' '),
    page: (report: FirstLook) => renderFirstLook(report, { style: '', version: '1', atMs: 0 }),
    JSON: (report: FirstLook) => JSON.stringify(report),
  };

  it.each(Object.entries(SCREENS))('comes with its whole remedy: %s', (_, report) => {
    const shown = report.outlook === null ? [] : report.changes;

    for (const { remedy } of shown) expect(OUTPUTS.screen(report)).toContain(remedy.slice(1));
  });

  it('is not broken inside a quoted name', () => {
    const report = lookAt(read(GOOD), { name: "it's -- blue", suspended: ['Launch'] });

    expect(screenOf(report)).toContain("--auto-scaling-group-name 'it'\\''s -- blue' \\\n");
  });

  describe.each(Object.entries(OUTPUTS))('in the %s', (_, print) => {
    it('names the discovery that ZONE_AWARE needs, and advises no restart', () => {
      expect(print(unzoned)).toMatch(/only if discovery supplies the zone.*start a new cluster.*group-type=/s);
      expect(print(unzoned)).not.toMatch(/at a time|restart a member/i);
    });

    it.each([0, 1])('asks for two rounds of restarts to raise a backup count of %i', (count) => {
      const report = lookAt(read(GOOD.replace('map=sessions 1', `map=sessions ${count}`)));

      expect(print(firstOf(report))).toMatch(/do so again.*Raise the backup count/);
    });
  });
});

describe('the script', () => {
  const script = auditScript({ peers: ['10.0.0.1'], port: '5801', cluster: 'shop' });

  it("has every line of the deployed document's script, except those with its placeholders", () => {
    const lines = new Set(script.split('\n'));

    expect(
      scriptOf('read-member')
        .split('\n')
        .filter((line) => !lines.has(line) && !line.includes('{{')),
    ).toEqual([]);
    expect(script).not.toContain('{{');
    // SSM accepts no document of over 64 KB.
    expect(script.length).toBeLessThan(60_000);
  });

  it.skipIf(process.platform !== 'linux')('is valid Bash', () => {
    expect(spawnSync('bash', ['-n'], { input: script, encoding: 'utf8' })).toMatchObject({ status: 0, stderr: '' });
  });

  it.each([
    { port: '57 01' },
    { port: '70000' },
    { port: '' },
    { cluster: "it's" },
    { cluster: 'a\nb' },
    { cluster: '{{ssm:x}}' },
    { peers: ['host'] },
  ])('takes no value such as %j', (values) => {
    expect(() => auditScript({ peers: [], ...values })).toThrow(/--member-port|--cluster|IPv4/);
  });
});
