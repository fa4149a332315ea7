/** Injects misconfigurations, one at a time and all together. Each must be reported with its impact and its fix. */
import { describe, expect, it } from 'vitest';
import { auditOf } from '../../../../src/doctor/audit/audit.ts';
import type { Facts } from '../../../../src/doctor/audit/facts.ts';
import { RULES } from '../../../../src/doctor/audit/findings.ts';
import { hostsWith, WELL, wellBut } from '../../../support/audit/fleet.ts';
import { IDS } from '../../../support/aws/wire-fleet.ts';

const namesIn = (facts: Facts): readonly string[] => auditOf(facts).findings.map(({ name }) => name);

const { known } = wellBut;
const shared = 'eu-central-1a';

const PLANTED: Readonly<Record<string, Partial<Facts>>> = {
  'not deployed': wellBut.controller({ isDeployed: false }),
  'shadow mode': {
    fleet: { ...WELL.fleet, policy: { ...WELL.fleet.policy, mode: 'shadow' } },
  },
  'no tag': { tags: known(IDS.slice(1)) },
  'not watched': wellBut.controller({ idleFor: 'it is paused by ana: lunch' }),
  'long tolerance': {
    fleet: { ...WELL.fleet, policy: { ...WELL.fleet.policy, silenceToleranceMs: 120_000 } },
  },
  'members cannot be read': {
    ...wellBut.hosts('rest=true', 'rest=false'),
    fleet: { ...WELL.fleet, member: { ...WELL.fleet.member, version: '3.x' } },
  },
  'no canary': { fleet: { ...WELL.fleet, member: { ...WELL.fleet.member, canary: null } } },
  'heart-beat time-out': wellBut.hosts('seconds=60', 'seconds=300'),
  'no backups': wellBut.hosts('sessions 1', 'sessions 0'),
  'copies in one zone': {
    ...wellBut.hosts('zones=ZONE_AWARE', 'zones=no'),
    ...wellBut.group({
      instances: WELL.group.ok
        ? WELL.group.value.instances.map((each, n) => (n < 2 ? { ...each, zone: shared } : each))
        : [],
    }),
  },
  'merge policy': wellBut.hosts('PutIfAbsent', 'Discard'),
  'shutdown policy': {
    ...wellBut.hosts('GRACEFUL', 'TERMINATE'),
    ...wellBut.group({ min: 1 }),
  },
  'split-brain protection': wellBut.hosts('rest=true', 'rest=true\nprotection=all 3'),
  'wrong unit': wellBut.hosts('memory=', 'LoadState=not-found\nmemory='),
  'no limit of Metaspace': wellBut.hosts('MaxMetaspaceSize=256m', ''),
  'lives on without memory': wellBut.hosts('ExitOnOutOfMemoryError=yes', ''),
  'heap dump': wellBut.hosts('MaxHeapSize=2g', 'MaxHeapSize=8g\nHeapDumpOnOutOfMemoryError=yes'),
  'no SSM agent': { agents: known(IDS.slice(1)) },
  'no way to refuse a peer': wellBut.hosts('refuses=yes', 'refuses=no'),
  'check that asks the cluster': wellBut.targets({ path: '/hazelcast/health' }),
  'slow check': wellBut.targets({
    check: { intervalS: 30, timeoutS: 5, failures: 2, successes: 5 },
  }),
  'deregistration delay': wellBut.targets({ deregistrationS: 300 }),
  'short deregistration delay': {
    ...wellBut.hosts('GRACEFUL', 'TERMINATE'),
    ...wellBut.targets({ deregistrationS: 59 }),
  },
  'fails open early': wellBut.targets({ healthyPercent: 70 }),
  'short grace period': wellBut.group({ graceS: 60 }),
  'suspended processes': wellBut.group({ suspended: ['Launch', 'AZRebalance'] }),
  'one zone': wellBut.group({
    instances: IDS.map((instanceId) => ({ instanceId, zone: shared, isProtected: false })),
  }),
  'warm pool': { pooled: known(2) },
};

describe('an audit', () => {
  it('finds nothing where all is as recommended', () => {
    const { verdict, findings, unread } = auditOf(WELL);
    expect([verdict, findings, unread]).toEqual(['fine', [], []]);
    const group = wellBut.group({ checkTypes: ['EC2'], graceS: 95 });
    expect(namesIn({ ...WELL, ...group })).toEqual([]);
  });

  it('accepts a deregistration delay of 60 s, and a shorter one where members stop gracefully', () => {
    const abrupt = wellBut.hosts('GRACEFUL', 'TERMINATE');
    expect(namesIn({ ...WELL, ...abrupt, ...wellBut.targets({ deregistrationS: 60 }) })).toEqual([]);
    expect(namesIn({ ...WELL, ...wellBut.targets({ deregistrationS: 10 }) })).toEqual([]);
    const [short] = auditOf({ ...WELL, ...PLANTED['short deregistration delay'] }).findings;
    expect(short?.commands).toEqual([expect.stringContaining('timeout_seconds,Value=60 ')]);
  });

  it('leaves a long termination hook alone, and counts it in the worst cases', () => {
    const hooked = auditOf({ ...WELL, hooks: known([{ isTermination: true, timeoutS: 3_600 }]) });
    expect(hooked.findings).toEqual([]);
    expect(hooked.cases).not.toEqual(auditOf(WELL).cases);
  });

  it('does not require the REST API of members that accept Quorate as a client', () => {
    const asItComes = { ...WELL, ...wellBut.hosts('rest=true', 'rest=false') };
    expect(namesIn(asItComes)).toEqual([]);
    const mute = wellBut.controller({ isMute: true });
    expect(namesIn({ ...asItComes, ...mute })).toEqual(['members cannot be read', 'no canary']);
  });

  it('recommends a flag where it takes effect, and a Metaspace limit based on usage', () => {
    const [slow] = auditOf({ ...WELL, ...PLANTED['heart-beat time-out'] }).findings;
    expect([slow?.flags, slow?.remedy]).toEqual([[], expect.stringContaining('configuration')]);
    const bare = known(
      hostsWith((text) =>
        text
          .replace('MaxMetaspaceSize=256m', 'metaspace=300000k\nhazelcast.max.no.heartbeat.seconds=300')
          .replace('hazelcast.max.no.heartbeat.seconds=60', ''),
      ),
    );
    const { findings } = auditOf({ ...WELL, hosts: bare });
    expect(findings.flatMap(({ flags }) => flags)).toEqual([
      '-Dhazelcast.max.no.heartbeat.seconds=60',
      '-XX:MaxMetaspaceSize=640m',
      '-XX:+ExitOnOutOfMemoryError',
    ]);
  });

  it('gives no limit of Metaspace that a member which has just started would outgrow', () => {
    const { findings } = auditOf({
      ...WELL,
      ...wellBut.hosts('MaxMetaspaceSize=256m', 'metaspace=40000k'),
    });
    expect(findings[0]?.flags[0]).toBe('-XX:MaxMetaspaceSize=512m');
  });

  it.each([
    ['1.7.0_80', false],
    ['1.8.0_91', false],
    ['1.8.0_92', true],
    ['1.8.0_452', true],
    ['11.0.2', true],
  ])('gives a flag with which Java %s starts', (java, isKnown) => {
    const text = (host: string): string => host.replace('17.0.15', java).replace('ExitOnOutOfMemoryError=yes\n', '');
    const { findings } = auditOf({ ...WELL, hosts: known(hostsWith(text)) });
    expect(findings.map(({ flags }) => flags)).toEqual([
      [isKnown ? '-XX:+ExitOnOutOfMemoryError' : "'-XX:OnOutOfMemoryError=kill -9 %p'"],
    ]);
  });

  const of = (version: Facts['fleet']['member']['version']): Facts => ({
    ...WELL,
    fleet: { ...WELL.fleet, member: { ...WELL.fleet.member, version } },
  });

  it.each([
    ['3.x', []],
    ['4.x', []],
    ['5.x', [expect.stringContaining('--health-check-path /hazelcast/health/node-state ')]],
  ] as const)('points the load balancer at no page that may be off in %s', (version, commands) => {
    const { findings } = auditOf({ ...of(version), ...PLANTED['check that asks the cluster'] });
    expect(findings[0]?.commands).toEqual(commands);
  });

  it.each([
    [['default 0'], true],
    [['default 1', 'sess* 0'], true],
    [['s* 1', 'se*ons 0'], true],
    [['default 0', '*ions 1'], false],
    [['sessions* 0', 'sessions 1'], false],
    [['carts* 0', 'default 1'], false],
  ])('takes the entry of %j that Hazelcast takes for the sessions', (entries, isBare) => {
    const hosts = wellBut.hosts(/map=.*/, entries.map((each) => `map=${each} 0 PutIfAbsentMergePolicy`).join('\n'));
    const fleet = { ...WELL.fleet, sessions: { maps: ['sessions'] } as never };
    expect(namesIn({ ...WELL, ...hosts, fleet })).toEqual(isBare ? ['no backups'] : []);
  });

  it.each([
    ['3.x', '', true],
    ['3.x', 'hazelcast.rest.enabled=true', false],
    ['3.x', 'hazelcast.http.healthcheck.enabled=true', false],
    ['3.x', 'options=elsewhere', false],
    ['2.x', '', false],
    ['2.x', 'hazelcast.rest.enabled=false', true],
  ] as const)('knows whether the REST API of %s is off with "%s"', (version, line, isOff) => {
    const names = namesIn({ ...of(version), ...wellBut.hosts('rest=true', line) });
    expect(names).toEqual(isOff ? ['members cannot be read'] : []);
  });

  it.each([
    ['owner=container', []],
    ['owner=unit\nActiveState=active', []],
    ['owner=container\nActiveState=active', ['wrong unit']],
  ])('accepts a member without a unit, but not a unit of something else: %j', (lines, names) => {
    expect(namesIn({ ...WELL, ...wellBut.hosts('memory=', `${lines}\nmemory=`) })).toEqual(names);
  });

  it.each([
    ['the flags of the JVM', wellBut.hosts(/MaxMeta.*/, 'options=elsewhere')],
    ['the heart-beat time-out', wellBut.hosts(/hazelcast.max.*/, '')],
  ])('names %s as unread where it cannot know', (what, hosts) => {
    expect(auditOf({ ...of('3.x'), ...hosts }).unread).toMatchObject([{ what: expect.stringContaining(what) }]);
  });

  it('requires no shutdown policy of 2.x members, which have none', () => {
    const fleet = { ...WELL.fleet, member: { ...WELL.fleet.member, version: '2.x' as const } };
    expect(namesIn({ ...WELL, ...PLANTED['shutdown policy'], fleet })).toEqual([]);
  });

  it('does not count a PermGen flag as a limit from Java 8 on', () => {
    const changes = wellBut.hosts('MaxMetaspaceSize', 'MaxPermSize');
    expect(namesIn({ ...WELL, ...changes })).toEqual(['no limit of Metaspace']);
  });

  it.each(Object.entries(PLANTED))('finds %s and nothing else', (name, changes) => {
    const { verdict, findings } = auditOf({ ...WELL, ...changes });
    expect([verdict, findings.map((each) => each.name)]).toEqual(['unhealthy', [name]]);
    const [found] = findings;
    expect(found?.read).not.toMatch(/undefined|NaN|^$/);
    expect(found?.costs.length).toBeGreaterThan(0);
  });

  it('finds a process that hosts do not see where no peer can refuse it either', () => {
    const hosts = known(hostsWith((text) => `${text.replace('refuses=yes', 'refuses=no')}\nfailed: no JVM runs here`));
    expect(namesIn({ ...WELL, hosts })).toContain('process not found');
  });

  it('has a planted mistake for every finding that it knows', () => {
    expect([...Object.keys(PLANTED), 'process not found'].toSorted()).toEqual(RULES.map(({ name }) => name).toSorted());
  });

  it('finds fifteen at a time: none hides another one', () => {
    const text = (host: string): string =>
      host
        .replace('seconds=60', 'seconds=300')
        .replace('sessions 1', 'sessions 0')
        .replace('PutIfAbsent', 'Discard')
        .replace('MaxMetaspaceSize=256m', '')
        .replace('ExitOnOutOfMemoryError=yes', '')
        .replace('refuses=yes', 'refuses=no');
    const all: Facts = {
      ...WELL,
      ...PLANTED['shadow mode'],
      ...PLANTED['no tag'],
      ...PLANTED['no SSM agent'],
    };
    const found = namesIn({
      ...all,
      hosts: known(hostsWith(text)),
      ...wellBut.group({ graceS: 60, suspended: ['Terminate'] }),
      ...wellBut.targets({
        path: '/hazelcast/health',
        check: { intervalS: 30, timeoutS: 5, failures: 2, successes: 2 },
        deregistrationS: 300,
      }),
    });
    expect(found.toSorted()).toEqual(
      [
        'shadow mode',
        'no tag',
        'no SSM agent',
        'heart-beat time-out',
        'no backups',
        'merge policy',
        'no limit of Metaspace',
        'lives on without memory',
        'no way to refuse a peer',
        'short grace period',
        'suspended processes',
        'check that asks the cluster',
        'slow check',
        'deregistration delay',
      ].toSorted(),
    );
  });
});

it("reports in seconds what the incident's own settings cost", () => {
  const { findings } = auditOf({
    ...WELL,
    ...wellBut.hosts('seconds=60', 'seconds=300'),
    ...wellBut.group({ graceS: 60 }),
    ...wellBut.targets({ path: '/hazelcast/health' }),
  });
  const costs = Object.fromEntries(findings.map((each) => [each.name, each.costs]));
  expect(costs['heart-beat time-out']).toEqual([
    { seconds: 240, until: 'relief', when: 'a member hangs while Quorate cannot act' },
  ]);
  expect(costs['short grace period']?.[0]).toMatchObject({ seconds: null });
  expect(costs['check that asks the cluster']?.[0]?.seconds).toBeGreaterThan(60);
});

it('judges nothing that it could not read, and names it', () => {
  const error = 'AWS denied autoscaling:DescribeLifecycleHooks (AccessDenied): allow that action';
  const { findings, unread } = auditOf({
    ...WELL,
    ...wellBut.hosts(/configuration=[\s\S]*/, 'done'),
    hooks: { ok: false, error },
  });
  expect(findings).toEqual([]);
  expect(unread).toEqual([
    { what: 'its lifecycle hooks', why: error },
    { what: expect.stringContaining("Hazelcast's configuration on"), why: expect.any(String) },
  ]);
});
