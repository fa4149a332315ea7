import { describe, expect, it } from 'vitest';
import { newFile, quorate } from '../../support/cli/cli.ts';
import { LISTENER } from '../../support/package/fleets.ts';

describe('quorate check', () => {
  it('summarizes a valid file', async () => {
    const { exit, out } = await quorate('check', 'fleets.example.yml');

    expect(exit).toBe(0);
    expect(out).toBe(
      [
        'fleets.example.yml is fine: 1 fleet',
        '',
        'api  shadow: decides and notifies, takes no action',
        '  group        api-servers, tag quorate:fleet=api',
        '  networks     10.77.0.0/16',
        '  member       port 5701, api-server.service, Hazelcast 5.x',
        '  canary       map quorate-canary, as a client of cluster api',
        '  application  port 8080, /health',
        '  tolerances   silence 10s, wrong answers 5s',
        '  remedies     deregister after 3s, kill, restart, and replace if that fails',
        '  grace        5m for startup, until five boots have been measured',
        '  lost         rebuilt in place, on your command (failover: tell)',
        '  sessions     not carried: there is no standby',
        '  vault        none',
        '  webhook      none',
        '  at most      1 per member slot in 10m, 3 in 1h',
        '',
        'deploy  stage prod, eu-central-1',
        '  network      missing: set subnets and securityGroup before you deploy',
      ].join('\n'),
    );
  });

  it.each([
    ['{ service: x.service }', 'map quorate-canary, as a client of cluster dev'],
    ['{ service: x.service, version: 2.x, canary: mine }', 'map mine, by REST'],
    ['{ service: x.service, version: 3.x }', 'none: no probe names a stuck member of 3.x'],
    ['{ service: x.service, canary: off }', 'off: stuck members cannot be named'],
  ])('shows how the canary is probed for member %s', async (member, words) => {
    const file = newFile(`fleets:\n  api: { group: api, networks: [10.77.0.0/16], member: ${member} }\n`);

    const { out } = await quorate('check', file);

    expect(out).toContain(`\n  canary       ${words}\n`);
  });

  it.each([
    [`{ listener: "${LISTENER}" }`, /led by {7}Application Load Balancer, arn:aws:/],
    [
      `{ listener: "${LISTENER.replace('/app/', '/net/')}" }`,
      /Network Load Balancer \(unproven: see docs\/failover\.md\), arn:aws:/,
    ],
    ['{ classic: web }', /Classic Load Balancer \(unproven: see docs\/failover\.md\), web/],
    [
      '{ record: { zone: Z1, name: a.example.com } }\n    policy: { drain: 2m }',
      /Route 53 \(unproven: see docs\/failover\.md\), A a\.example\.com in Z1/,
    ],
  ])('shows the routing type, and whether it is experimental: %s', async (routing, line) => {
    const file = newFile(`fleets:
  api:
    group: api
    networks: [10.77.0.0/16]
    member: { service: api.service, cluster: blue }
    application: { port: 8080, path: /health }
    standby: { group: green, cluster: green }
    routing: ${routing}
`);

    const { exit, out } = await quorate('check', file);

    expect(exit).toBe(0);
    expect(out).toMatch(line);
  });

  it('shows what a failover to the standby includes, and who is notified', async () => {
    const file = newFile(`fleets:
  api:
    group: api
    networks: [10.77.0.0/16]
    member: { service: api.service, cluster: blue }
    application: { port: 8080, path: /health }
    standby: { group: green, cluster: green }
    routing: { classic: web }
    sessions: { maps: [sessions, carts], vault: { bucket: b-1, key: "arn:aws:kms:eu-central-1:123456789012:key/1a2b" } }
    announce: { webhook: https://hooks.example.com/quorate, secret: quorate/webhook }
    policy: { startupGrace: 12m }
`);

    const { out } = await quorate('check', file);

    expect(out.split('\n')).toEqual(
      expect.arrayContaining([
        '  grace        12m for startup, until five boots have been measured',
        '  sessions     carried: sessions, carts',
        '  vault        b-1, every 5m, used until 1h old',
        '  webhook      https://hooks.example.com/quorate, with the secret quorate/webhook',
      ]),
    );
  });

  it.each(['fleetKillsMax', 'seatKillsMax'])('explains that %s: 0 means never', async (name) => {
    const file = newFile(
      `fleets:\n  api: { mode: act, group: a, networks: [10.77.0.0/16], member: { service: a.service }, policy: { ${name}: 0 } }\n`,
    );

    const { exit, out } = await quorate('check', file);

    expect(exit).toBe(0);
    expect(out).toContain(`\napi  never evicts a member: mode is act, but policy.${name} is 0\n`);
  });

  it('reports every problem and refuses', async () => {
    const file = newFile('fleets:\n  api: { grop: x, mode: acts }\n');

    const { exit, out, error } = await quorate('check', file);

    expect(exit).toBe(1);
    expect(out).toBe('');
    expect(error).toContain(`${file}:2: fleets.api.grop: unknown field`);
    expect(error).toContain('(did you mean group?)');
    expect(error).toContain(`${file}:2: fleets.api.mode: found "acts"; allowed: shadow, act`);
    expect(error.split('\n').at(-1)).toBe('5 problems');
  });

  it('answers in JSON, problems included', async () => {
    const sound = await quorate('check', 'fleets.example.yml', '--json');
    const wrong = await quorate('check', newFile('fleets: {}'), '--json');

    expect([sound.exit, JSON.parse(sound.out)]).toMatchObject([
      0,
      { ok: true, fleets: [{ name: 'api', policy: { mode: 'shadow' } }] },
    ]);
    expect(wrong.exit).toBe(1);
    expect(JSON.parse(wrong.out)).toMatchObject({
      ok: false,
      why: 'wrong',
      problems: [{ line: 1, path: 'fleets', message: 'found no fleet; allowed: at least one' }],
    });
  });

  it('refuses a missing file', async () => {
    const { exit, error } = await quorate('check', 'none.yml');

    expect(exit).toBe(1);
    expect(error).toContain('none.yml: no such file; npx --no-install quorate init writes one');
  });
});
