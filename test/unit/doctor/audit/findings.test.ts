/** Injects misconfigurations, one at a time and all together. Each must be reported with its impact and its fix. */
import { describe, expect, it } from 'vitest';
import { auditOf } from '../../../../src/doctor/audit/audit.ts';
import type { AuditFacts } from '../../../../src/doctor/audit/facts.ts';
import { RULES } from '../../../../src/doctor/audit/findings.ts';
import { GOOD_FACTS, GOOD_HOST, goodFactsWith, HOST_WITHOUT_UNIT, hostsWith } from '../../../support/audit/fleet.ts';
import { IDS } from '../../../support/aws/wire-fleet.ts';

const namesIn = (facts: AuditFacts): readonly string[] => auditOf(facts).findings.map(({ name }) => name);

const { known } = goodFactsWith;
const shared = 'eu-central-1a';

const withStartupGrace = (startupGraceMs: number): Partial<AuditFacts> => ({
  fleet: { ...GOOD_FACTS.fleet, policy: { ...GOOD_FACTS.fleet.policy, startupGraceMs, isStartupGraceSet: true } },
});

const PLANTED: Readonly<Record<string, Partial<AuditFacts>>> = {
  'not deployed': goodFactsWith.controller({ isDeployed: false }),
  'shadow mode': {
    fleet: { ...GOOD_FACTS.fleet, policy: { ...GOOD_FACTS.fleet.policy, mode: 'shadow' } },
  },
  'no tag': { tags: known(IDS.slice(1)) },
  'not watched': goodFactsWith.controller({ idleFor: 'it is paused by ana: lunch' }),
  'long tolerance': {
    fleet: { ...GOOD_FACTS.fleet, policy: { ...GOOD_FACTS.fleet.policy, silenceToleranceMs: 120_000 } },
  },
  'members cannot be read': {
    ...goodFactsWith.hosts('rest=true', 'rest=false'),
    fleet: { ...GOOD_FACTS.fleet, member: { ...GOOD_FACTS.fleet.member, version: '3.x' } },
  },
  'no canary': { fleet: { ...GOOD_FACTS.fleet, member: { ...GOOD_FACTS.fleet.member, canary: null } } },
  'heart-beat time-out': goodFactsWith.hosts('seconds=60', 'seconds=300'),
  'no backups': goodFactsWith.hosts('sessions 1', 'sessions 0'),
  'copies in one zone': {
    ...goodFactsWith.hosts('zones=ZONE_AWARE', 'zones=no'),
    ...goodFactsWith.group({
      instances: GOOD_FACTS.group.ok
        ? GOOD_FACTS.group.value.instances.map((each, n) => (n < 2 ? { ...each, zone: shared } : each))
        : [],
    }),
  },
  'merge policy': goodFactsWith.hosts('PutIfAbsent', 'Discard'),
  'size limit': goodFactsWith.hosts('map=', 'size-limit=PER_NODE 1000\nmap='),
  'shutdown policy': {
    ...goodFactsWith.hosts('GRACEFUL', 'TERMINATE'),
    ...goodFactsWith.group({ min: 1 }),
  },
  'split-brain protection': goodFactsWith.hosts('rest=true', 'rest=true\nprotection=all 3'),
  'short stop timeout': { ...goodFactsWith.hosts('1min 30s', '10s'), ...goodFactsWith.group({ max: 6 }) },
  'large refresh batches': goodFactsWith.group({ healthyPercentages: { min: 0, max: 100 } }),
  'scheduled single member': { schedule: known([{ name: 'nightly', size: 1, capacities: [1] }]) },
  'wrong unit': goodFactsWith.hosts('memory=', 'LoadState=not-found\nmemory='),
  'no limit of Metaspace': goodFactsWith.hosts('MaxMetaspaceSize=256m', ''),
  'lives on without memory': goodFactsWith.hosts('ExitOnOutOfMemoryError=yes', ''),
  'heap dump': goodFactsWith.hosts('MaxHeapSize=2g', 'MaxHeapSize=8g\nHeapDumpOnOutOfMemoryError=yes'),
  'no unit': goodFactsWith.hosts(GOOD_HOST, HOST_WITHOUT_UNIT),
  'no restart policy': goodFactsWith.hosts('Restart=always', 'Restart=on-abnormal'),
  'unit not enabled': goodFactsWith.hosts('boot=enabled', 'boot=disabled'),
  'no SSM agent': { agents: known(IDS.slice(1)) },
  'no way to refuse a peer': goodFactsWith.hosts('refuses=yes', 'refuses=no'),
  'check that asks the cluster': goodFactsWith.targets({ path: '/hazelcast/health' }),
  'slow check': goodFactsWith.targets({
    check: { intervalS: 30, timeoutS: 5, failures: 2, successes: 5 },
  }),
  'deregistration delay': goodFactsWith.targets({ deregistrationS: 300 }),
  'short deregistration delay': {
    ...goodFactsWith.hosts('GRACEFUL', 'TERMINATE'),
    ...goodFactsWith.targets({ deregistrationS: 59 }),
  },
  'fails open early': goodFactsWith.targets({ healthyPercent: 70 }),
  'short grace period': goodFactsWith.group({ graceS: 60 }),
  'short startup grace': { ...withStartupGrace(300_000), ...goodFactsWith.group({ graceS: 900 }) },
  'suspended processes': goodFactsWith.group({ suspended: ['Launch', 'AZRebalance'] }),
  'one zone': goodFactsWith.group({
    instances: IDS.map((instanceId) => ({ instanceId, zone: shared, lifecycle: 'InService', isProtected: false })),
  }),
  'warm pool': { pooled: known(2) },
};

describe('an audit', () => {
  it('finds nothing where all is as recommended', () => {
    const { verdict, findings, unread } = auditOf(GOOD_FACTS);
    expect([verdict, findings, unread]).toEqual(['fine', [], []]);
    const group = goodFactsWith.group({ checkTypes: ['EC2'], graceS: 95 });
    expect(namesIn({ ...GOOD_FACTS, ...group })).toEqual([]);
  });

  it('accepts a deregistration delay of 60 s, and a shorter one where members stop gracefully', () => {
    const abrupt = goodFactsWith.hosts('GRACEFUL', 'TERMINATE');
    expect(namesIn({ ...GOOD_FACTS, ...abrupt, ...goodFactsWith.targets({ deregistrationS: 60 }) })).toEqual([]);
    expect(namesIn({ ...GOOD_FACTS, ...goodFactsWith.targets({ deregistrationS: 10 }) })).toEqual([]);
    const [short] = auditOf({ ...GOOD_FACTS, ...PLANTED['short deregistration delay'] }).findings;
    expect(short?.commands).toEqual([expect.stringContaining('timeout_seconds,Value=60 ')]);
  });

  it("reports a startup grace only if the fleets file sets it below the group's grace period", () => {
    const slow = { ...GOOD_FACTS, ...goodFactsWith.group({ graceS: 900 }) };
    expect(namesIn(slow)).toEqual([]);
    expect(namesIn({ ...slow, ...withStartupGrace(900_000) })).toEqual([]);
    expect(namesIn({ ...slow, ...withStartupGrace(60_000), group: { ok: false, error: 'denied' } })).toEqual([]);
    expect(auditOf({ ...slow, ...withStartupGrace(300_000) }).findings).toMatchObject([
      {
        read: "policy.startupGrace is 5m, and the group's HealthCheckGracePeriod is 900 s",
        remedy: expect.stringMatching(/^remove policy.startupGrace .* at least 15m/),
      },
    ]);
  });

  it('leaves a long termination hook alone, and counts it in the worst cases', () => {
    const hooked = auditOf({ ...GOOD_FACTS, hooks: known([{ isTermination: true, timeoutS: 3_600 }]) });
    expect(hooked.findings).toEqual([]);
    expect(hooked.cases).not.toEqual(auditOf(GOOD_FACTS).cases);
  });

  it('does not require the REST API of members that accept Quorate as a client', () => {
    const asItComes = { ...GOOD_FACTS, ...goodFactsWith.hosts('rest=true', 'rest=false') };
    expect(namesIn(asItComes)).toEqual([]);
    const mute = goodFactsWith.controller({ isMute: true });
    expect(namesIn({ ...asItComes, ...mute })).toEqual(['members cannot be read', 'no canary']);
  });

  it('recommends a flag where it takes effect, and a Metaspace limit based on usage', () => {
    const [slow] = auditOf({ ...GOOD_FACTS, ...PLANTED['heart-beat time-out'] }).findings;
    expect([slow?.flags, slow?.remedy]).toEqual([[], expect.stringContaining('configuration')]);
    const bare = known(
      hostsWith((text) =>
        text
          .replace('MaxMetaspaceSize=256m', 'metaspace=300000k\nhazelcast.max.no.heartbeat.seconds=300')
          .replace('hazelcast.max.no.heartbeat.seconds=60', ''),
      ),
    );
    const { findings } = auditOf({ ...GOOD_FACTS, hosts: bare });
    expect(findings.flatMap(({ flags }) => flags)).toEqual([
      '-XX:MaxMetaspaceSize=640m',
      '-XX:+ExitOnOutOfMemoryError',
      '-Dhazelcast.max.no.heartbeat.seconds=60',
    ]);
  });

  it('gives no limit of Metaspace that a member which has just started would outgrow', () => {
    const { findings } = auditOf({
      ...GOOD_FACTS,
      ...goodFactsWith.hosts('MaxMetaspaceSize=256m', 'metaspace=40000k'),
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
    const { findings } = auditOf({ ...GOOD_FACTS, hosts: known(hostsWith(text)) });
    expect(findings.map(({ flags }) => flags)).toEqual([
      [isKnown ? '-XX:+ExitOnOutOfMemoryError' : "'-XX:OnOutOfMemoryError=kill -9 %p'"],
    ]);
  });

  const of = (version: AuditFacts['fleet']['member']['version']): AuditFacts => ({
    ...GOOD_FACTS,
    fleet: { ...GOOD_FACTS.fleet, member: { ...GOOD_FACTS.fleet.member, version } },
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
    const hosts = goodFactsWith.hosts(
      /map=.*/,
      entries.map((each) => `map=${each} 0 PutIfAbsentMergePolicy`).join('\n'),
    );
    const fleet = { ...GOOD_FACTS.fleet, sessions: { maps: ['sessions'] } as never };
    expect(namesIn({ ...GOOD_FACTS, ...hosts, fleet })).toEqual(isBare ? ['no backups'] : []);
  });

  it.each([
    ['3.x', '', true],
    ['3.x', 'hazelcast.rest.enabled=true', false],
    ['3.x', 'hazelcast.http.healthcheck.enabled=true', false],
    ['3.x', 'options=elsewhere', false],
    ['2.x', '', false],
    ['2.x', 'hazelcast.rest.enabled=false', true],
  ] as const)('knows whether the REST API of %s is off with "%s"', (version, line, isOff) => {
    const names = namesIn({ ...of(version), ...goodFactsWith.hosts('rest=true', line) });
    expect(names).toEqual(isOff ? ['members cannot be read'] : []);
  });

  it.each([
    ['owner=container', []],
    ['owner=unit\nActiveState=active', []],
    ['owner=container\nActiveState=active', ['wrong unit']],
  ])('accepts a member without a unit, but not a unit of something else: %j', (lines, names) => {
    expect(namesIn({ ...GOOD_FACTS, ...goodFactsWith.hosts('memory=', `${lines}\nmemory=`) })).toEqual(names);
  });

  it.each([
    ['the flags of the JVM', goodFactsWith.hosts(/MaxMeta.*/, 'options=elsewhere')],
    ['the heartbeat timeout', goodFactsWith.hosts(/hazelcast.max.*/, '')],
  ])('names %s as unread where it cannot know', (what, hosts) => {
    expect(auditOf({ ...of('3.x'), ...hosts }).unread).toMatchObject([{ what: expect.stringContaining(what) }]);
  });

  it('requires no shutdown policy of 2.x members, which have none', () => {
    const fleet = { ...GOOD_FACTS.fleet, member: { ...GOOD_FACTS.fleet.member, version: '2.x' as const } };
    expect(namesIn({ ...GOOD_FACTS, ...PLANTED['shutdown policy'], fleet })).toEqual([]);
  });

  it('does not count a PermGen flag as a limit from Java 8 on', () => {
    const changes = goodFactsWith.hosts('MaxMetaspaceSize', 'MaxPermSize');
    expect(namesIn({ ...GOOD_FACTS, ...changes })).toEqual(['no limit of Metaspace']);
  });

  it.each(Object.entries(PLANTED))('finds %s and nothing else', (name, changes) => {
    const { verdict, findings } = auditOf({ ...GOOD_FACTS, ...changes });
    expect([verdict, findings.map((each) => each.name)]).toEqual(['unhealthy', [name]]);
    const [found] = findings;
    expect(found?.read).not.toMatch(/undefined|NaN|^$/);
    expect(found?.costs.length).toBeGreaterThan(0);
  });

  it('finds a process that hosts do not see where no peer can refuse it either', () => {
    const hosts = known(hostsWith((text) => `${text.replace('refuses=yes', 'refuses=no')}\nfailed: no JVM runs here`));
    expect(namesIn({ ...GOOD_FACTS, hosts })).toContain('process not found');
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
    const all: AuditFacts = {
      ...GOOD_FACTS,
      ...PLANTED['shadow mode'],
      ...PLANTED['no tag'],
      ...PLANTED['no SSM agent'],
    };
    const found = namesIn({
      ...all,
      hosts: known(hostsWith(text)),
      ...goodFactsWith.group({ graceS: 60, suspended: ['Terminate'] }),
      ...goodFactsWith.targets({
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
    ...GOOD_FACTS,
    ...goodFactsWith.hosts('seconds=60', 'seconds=300'),
    ...goodFactsWith.group({ graceS: 60 }),
    ...goodFactsWith.targets({ path: '/hazelcast/health' }),
  });
  const costs = Object.fromEntries(findings.map((each) => [each.name, each.costs]));
  expect(costs['heart-beat time-out']).toEqual([
    { seconds: 240, until: 'relief', when: 'a member hangs while Quorate cannot act' },
  ]);
  expect(costs['short grace period']?.[0]).toMatchObject({ seconds: null });
  expect(costs['check that asks the cluster']?.[0]?.seconds).toBeGreaterThan(60);
});

it('says what the default merge policy discards and brings back', () => {
  const [finding] = auditOf({ ...GOOD_FACTS, ...PLANTED['merge policy'] }).findings;
  expect(finding).toMatchObject({
    action: expect.not.stringContaining('both sides'),
    remedy: expect.stringContaining("discards the smaller side's other changes"),
    price: { risk: expect.stringContaining('brings back deleted keys') },
  });
});

it('judges nothing that it could not read, and names it', () => {
  const error = 'AWS denied autoscaling:DescribeLifecycleHooks (AccessDenied): allow that action';
  const { findings, unread } = auditOf({
    ...GOOD_FACTS,
    ...goodFactsWith.hosts(/configuration=[\s\S]*/, 'done'),
    hooks: { ok: false, error },
  });
  expect(findings).toEqual([]);
  expect(unread).toEqual([
    { what: 'its lifecycle hooks', why: error },
    { what: expect.stringContaining("Hazelcast's configuration on"), why: expect.any(String) },
  ]);
});
