import { describe, expect, it } from 'vitest';
import { readFleets, readFleetsFile } from '../../../src/config/read-fleets.ts';
import { ConfigInvalid } from '../../../src/controller/errors.ts';
import { DEFAULT_POLICY, FAST, PROFILES } from '../../../src/core/policy.ts';

const VALID = `
fleets:
  api:
    group: api-servers
    networks: [10.77.0.0/16]
    member: { service: api-server.service }
`;

const problemsOf = (text: string): readonly string[] => {
  try {
    readFleets(text, 'fleets.yml');
  } catch (error) {
    if (error instanceof ConfigInvalid) return error.message.split('\n');
    throw error;
  }
  return [];
};

/** A valid fleet with one additional line. */
const withLine = (line: string): string => `fleets:
  api:
    ${line}
    group: api-servers
    networks: [10.77.0.0/16]
    member: { service: api-server.service }
`;

const BY_HOSTS = { restart: true, restartFollowsHosts: true };

describe('a valid fleets file', () => {
  it('may name any profile that the policy has', () => {
    const tolerances = Object.keys(PROFILES).map((profile) => {
      const { silenceToleranceMs, faultToleranceMs, partialStallToleranceMs, failureBudgetMs } =
        readFleets(withLine(`profile: ${profile}`), 'fleets.yml')[0]?.policy ?? DEFAULT_POLICY;
      return [profile, { silenceToleranceMs, faultToleranceMs, partialStallToleranceMs, failureBudgetMs }];
    });

    expect(Object.fromEntries(tolerances)).toEqual(PROFILES);
  });

  it('sets the failure budget, or turns its remedies off', () => {
    const policyWith = (value: string) =>
      readFleets(withLine(`policy: { failureBudget: ${value} }`), 'fleets.yml')[0]?.policy;

    expect(policyWith('1m')?.failureBudgetMs).toBe(60_000);
    expect([policyWith('1m')?.leavesDegraded, policyWith('off')?.leavesDegraded]).toEqual([undefined, true]);
    expect(() => policyWith('0s')).toThrow(/at least 5s, or off/);
  });

  it('yields a fleet in shadow mode with every default filled in', () => {
    expect(readFleets(VALID, 'fleets.yml')).toEqual([
      {
        name: 'api',
        kind: 'hazelcast',
        group: 'api-servers',
        networks: ['10.77.0.0/16'],
        member: {
          port: 5701,
          service: 'api-server.service',
          version: '5.x',
          cluster: 'dev',
          canary: 'quorate-canary',
        },
        application: null,
        memory: null,
        standby: null,
        routing: null,
        sessions: null,
        announce: null,
        policy: { ...DEFAULT_POLICY, mode: 'shadow', deregisterAfterMs: 3_000, ...BY_HOSTS },
      },
    ]);
  });

  it('takes tolerances from the profile, and single numbers from the policy', () => {
    const [fleet] = readFleets(
      withLine('{ mode: act }').replace(
        '{ mode: act }',
        'mode: act\n    profile: eager\n    policy: { faultTolerance: 2s, startupGrace: 15m, fleetKillsMax: 5 }',
      ),
      'fleets.yml',
    );

    expect(fleet?.policy).toEqual({
      ...DEFAULT_POLICY,
      mode: 'act',
      ...PROFILES.eager,
      faultToleranceMs: 2_000,
      startupGraceMs: 900_000,
      isStartupGraceSet: true,
      fleetKillsMax: 5,
      deregisterAfterMs: 3_000,
      ...BY_HOSTS,
    });
  });

  it.each([
    ['policy: { startupGrace: 5m }', true],
    ['policy: { <<: { startupGrace: 5m }, fleetKillsMax: 5 }', true],
    ['policy: { fleetKillsMax: 5 }', undefined],
  ])('records whether %j sets the startup grace, even to its default', (lines, isSet) => {
    expect(readFleets(withLine(lines), 'fleets.yml')[0]?.policy.isStartupGraceSet).toBe(isSet);
  });

  it('includes fleets.example.yml, which starts in shadow mode', () => {
    const fleets = readFleetsFile('fleets.example.yml');

    expect(fleets.map(({ name, policy }) => [name, policy.mode])).toEqual([['api', 'shadow']]);
  });
});

describe('the lighter remedies', () => {
  const FRUGAL = 'tickEvery: 60s, suspectTickEvery: 60s, blindGap: 3m, silenceTolerance: 3m, faultTolerance: 2m';
  const NETWORK = `application: { port: 80, path: / }
    standby: { group: green, cluster: green }
    routing: { listener: 'arn:aws:elasticloadbalancing:eu-central-1:123456789012:listener/net/api/0a/0b' }`;
  const remediesIn = (lines: string): object =>
    Object.fromEntries(
      Object.entries(readFleets(withLine(lines), 'fleets.yml')[0]?.policy ?? {}).filter(
        ([key]) => !(key in DEFAULT_POLICY),
      ),
    );

  it.each([
    ['policy: { restart: true }', { restart: true, deregisterAfterMs: 3_000 }],
    ['policy: { restart: off, deregisterAfter: off }', { isDeregisterAfterSet: true }],
    ['profile: careful', BY_HOSTS],
    [
      'policy: { restart: true, restartMajority: true }',
      { restart: true, restartMajority: true, deregisterAfterMs: 3_000 },
    ],
    [
      'profile: careful\n    policy: { deregisterAfter: 8s }',
      { deregisterAfterMs: 8_000, isDeregisterAfterSet: true, ...BY_HOSTS },
    ],
    [`policy: { ${FRUGAL} }`, BY_HOSTS],
    [NETWORK, BY_HOSTS],
    [`profile: fast\n    ${NETWORK}`, { restart: true, witnessedToleranceMs: 3_000 }],
  ])('follow from %j', (lines, remedies) => expect(remediesIn(lines)).toStrictEqual(remedies));

  it('are all on in the profile fast, which is otherwise balanced', () => {
    const [fleet] = readFleets(withLine('profile: fast'), 'fleets.yml');

    expect(fleet?.policy).toEqual({ ...DEFAULT_POLICY, ...FAST });
  });

  it.each([
    ['policy: { restart: false }\n    profile: fast', /:3: .*restart: found false beside .* remove/],
    [`policy: { ${FRUGAL} }\n    profile: fast`, /:3: .*tickEvery: found 1m beside profile fast/],
    [`policy: { deregisterAfter: 3s }\n    ${NETWORK}`, /Network Load Balancer.*allowed: off/],
    ['policy: { restart: false, restartMajority: true }', /restartMajority: found true .*restart/],
    [
      'policy: { restart: true, restartMajority: true }\n    prefer: data',
      /restartMajority: found true beside prefer: data/,
    ],
    [`policy: { ${FRUGAL}, restart: true, restartMajority: true }`, /restartMajority: found true beside tickEvery: 1m/],
    ['policy: { deregisterAfter: 3h }', /less than the silence tolerance \(10s\), or off/],
    ['policy: { deregisterAfter: 3 }', /found 3; allowed: a duration .*, or off/],
    ['policy: { deregisterAfter: false }', /found false; allowed: a duration .*, or off/],
    ['policy: { restart: always }', /found "always"; allowed: true or false/],
  ])('refuse %j', (lines, problem) => expect(problemsOf(withLine(lines))).toEqual([expect.stringMatching(problem)]));
});

describe('one invalid line is reported with file, line and field', () => {
  const table: Readonly<Record<string, string>> = {
    'mode: acts': 'fleets.yml:3: fleets.api.mode: found "acts"; allowed: shadow, act (did you mean act?)',
    'mode: destroy': 'fleets.yml:3: fleets.api.mode: found "destroy"; allowed: shadow, act',
    'aplication: { port: 80, path: / }':
      'fleets.yml:3: fleets.api.aplication: unknown field; allowed here: mode, kind, group, networks, ingress, member, application, memory, balancerMetrics, standby, routing, sessions, announce, profile, prefer, failover, policy (did you mean application?)',
    'tags: []':
      'fleets.yml:3: fleets.api.tags: unknown field; allowed here: mode, kind, group, networks, ingress, member, application, memory, balancerMetrics, standby, routing, sessions, announce, profile, prefer, failover, policy',
    'application: { port: "80a", path: /health }':
      'fleets.yml:3: fleets.api.application.port: found "80a"; allowed: a port from 1 to 65535',
    'application: { port: 70000, path: /health }':
      'fleets.yml:3: fleets.api.application.port: found 70000; allowed: a port from 1 to 65535',
    'application: { port: 80, path: health }':
      'fleets.yml:3: fleets.api.application.path: found "health"; allowed: a path that begins with / and has no spaces',
    'application: yes':
      'fleets.yml:3: fleets.api.application: found "yes"; allowed: a block with the fields port, path, https',
    'policy: { startupGrace: 5 }':
      'fleets.yml:3: fleets.api.policy.startupGrace: found 5; allowed: a duration such as 500ms, 10s, 5m or 2h, from 1ms to 24h',
    'policy: { confirm: 10 seconds }':
      'fleets.yml:3: fleets.api.policy.confirm: found "10 seconds"; allowed: a duration such as 500ms, 10s, 5m or 2h, from 0ms to 24h',
    'policy: { tickEvery: 1ms }': 'fleets.yml:3: fleets.api.policy.tickEvery: found 1ms; allowed: 250ms to 1m',
    'policy: { capture: 1m }': 'fleets.yml:3: fleets.api.policy.capture: found 1m; allowed: 0ms to 5s',
    'policy: { fleetKillsMax: 1.5 }':
      'fleets.yml:3: fleets.api.policy.fleetKillsMax: found 1.5; allowed: a whole number from 0 to 1000',
    'policy: { probeDeadline: 5s }':
      'fleets.yml:3: fleets.api.policy.probeDeadline: probeDeadline must be below faultTolerance: one slow probe would use up the tolerance (probeDeadline is 5s, faultTolerance is 5s)',
    'kind: redis': 'fleets.yml:3: fleets.api.kind: found "redis"; allowed: hazelcast',
  };

  it.each(Object.entries(table))('%s', (line, problem) => {
    expect(problemsOf(withLine(line))).toEqual([problem]);
  });
});

describe('networks', () => {
  const table: Readonly<Record<string, string>> = {
    '10.77.3.0/16': 'must begin at its first address: 10.77.0.0/16',
    '10.0.0.0/7': 'must be an IPv4 block such as 10.77.0.0/16, /8 to /32',
    '10.77.0.0': 'must be an IPv4 block such as 10.77.0.0/16, /8 to /32',
    '10.77.0.0/16/2': 'must be an IPv4 block such as 10.77.0.0/16, /8 to /32',
    '10.277.0.0/16': 'must be an IPv4 block such as 10.77.0.0/16, /8 to /32',
    'fd00::/8': 'must be an IPv4 block such as 10.77.0.0/16, /8 to /32',
    '169.254.169.254/32': 'no member can be in this block (it is reserved)',
    '127.0.0.0/8': 'no member can be in this block (it is reserved)',
  };

  for (const [cidr, problem] of Object.entries(table)) {
    it(`${cidr}: ${problem}`, () => {
      expect(problemsOf(VALID.replace('10.77.0.0/16', `"${cidr}"`))).toEqual([
        `fleets.yml:5: fleets.api.networks.0: found "${cidr}"; ${problem}`,
      ]);
    });
  }

  it('accepts only CIDR blocks that start at their network address', () => {
    const text = VALID.replace('10.77.0.0/16', '10.77.4.0/22, 10.0.0.0/8, 10.1.2.3/32');

    expect(readFleets(text, 'fleets.yml')[0]?.networks).toEqual(['10.77.4.0/22', '10.0.0.0/8', '10.1.2.3/32']);
  });

  it('requires at least one', () => {
    expect(problemsOf(VALID.replace('[10.77.0.0/16]', '[]'))).toEqual([
      'fleets.yml:5: fleets.api.networks: found an empty list; allowed: at least one IPv4 block',
    ]);
  });
});

describe('a fleets file', () => {
  const fleetsOf = (count: number): string => {
    const fleet = VALID.trim().replace('fleets:\n', '');
    const named = (n: number): string => fleet.replace('api:', `api-${n}:`).replace('api-servers', `group-${n}`);
    return `fleets:\n${Array.from({ length: count }, (_, n) => named(n)).join('\n')}\n`;
  };

  it('may have twenty fleets, and no more', () => {
    expect(readFleets(fleetsOf(20), 'fleets.yml')).toHaveLength(20);
    expect(problemsOf(fleetsOf(21))).toEqual([
      'fleets.yml:1: fleets: found 21 fleets; allowed: at most 20 in a file, others in a deployment of their own',
    ]);
  });
});

describe('a fleets file with many problems', () => {
  it('reports all of them in one run, in line order', () => {
    const text = `fleets:
  api:
    mode: acts
    grop: api-servers
    netwroks: [10.77.0.0/16]
    member: { prt: 1, sevice: x }
  Web: {}
  jobs:
    group: jobs
    networks: [10.77.0.0/16]
    member: { service: jobs.service }
    policy: { killDeadline: 500ms }
  more:
    group: jobs
    networks: [10.77.0.0/16]
    member: { service: jobs.service }
extra: 1
`;

    const places = problemsOf(text).map((problem) => problem.split(': ').slice(0, 2).join(' '));

    expect(places).toEqual([
      'fleets.yml:2 fleets.api.group',
      'fleets.yml:2 fleets.api.networks',
      'fleets.yml:3 fleets.api.mode',
      'fleets.yml:4 fleets.api.grop',
      'fleets.yml:5 fleets.api.netwroks',
      'fleets.yml:6 fleets.api.member.prt',
      'fleets.yml:6 fleets.api.member.sevice',
      'fleets.yml:7 fleets.Web',
      'fleets.yml:7 fleets.Web.group',
      'fleets.yml:7 fleets.Web.networks',
      'fleets.yml:7 fleets.Web.member',
      'fleets.yml:12 fleets.jobs.policy.killDeadline',
      'fleets.yml:14 fleets.more.group',
      'fleets.yml:17 extra',
    ]);
  });

  it('refuses two fleets on one group', () => {
    const text = `${VALID}  web:
    group: api-servers
    networks: [10.77.0.0/16]
    member: { service: web.service }
`;

    expect(problemsOf(text)).toEqual([
      'fleets.yml:8: fleets.web.group: found "api-servers", which fleet api watches; allowed: a group of its own',
    ]);
  });
});

describe('input that is not a fleets file', () => {
  const table: Readonly<Record<string, readonly string[]>> = {
    '': ['fleets.yml:1: found nothing; allowed: a block with the fields fleets, deploy'],
    'fleets: {}': ['fleets.yml:1: fleets: found no fleet; allowed: at least one'],
    '- 1': ['fleets.yml:1: found a list; allowed: a block of named fields'],
    'fleets:\n  - api: {}\n  - web: {}': ['fleets.yml:1: fleets: found a list; allowed: a block of named fields'],
    'fleets: {}\nfleets: {}': ['fleets.yml:2: fleets: stands here for the second time; allowed: once'],
    'fleets: [1': ['fleets.yml:1: Flow sequence in block collection must be sufficiently indented and end with a ]'],
    'fleets: !Ref x': [
      'fleets.yml:1: found "fleets: !Ref x"; allowed: the value itself, because no variable is replaced here',
    ],
  };

  it.each(Object.entries(table))('%j', (text, problems) => {
    expect(problemsOf(text)).toEqual(problems);
  });

  it('an exponentially expanding alias is refused', () => {
    const levels = Array.from({ length: 9 }, (_, i) => `x${i + 1}: &x${i + 1} [*x${i}, *x${i}, *x${i}, *x${i}]`);

    expect(problemsOf(['x0: &x0 [1]', ...levels].join('\n'))).toEqual([
      'fleets.yml:1: Excessive alias count indicates a resource exhaustion attack',
    ]);
  });

  it('binary content does not reach the terminal unescaped', () => {
    const problems = problemsOf(`{a: \u0007\u001b[31m}\n${'\ufffd'.repeat(5_000)}`);

    expect(problems).not.toEqual([]);
    for (const problem of problems) expect(problem).toMatch(/^fleets.yml:\d+: [ -~]{1,120}$/);
  });

  it('a folder', () => {
    expect(() => readFleetsFile('test/unit/config')).toThrow(
      'test/unit/config: is a folder; name the fleets file in it',
    );
  });

  it('a missing file', () => {
    expect(() => readFleetsFile('test/config/none.yml')).toThrow(
      'test/config/none.yml: no such file; npx --no-install quorate init writes one',
    );
  });
});
