import { copyFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { newFile } from '../../support/cli/cli.ts';
import { useTranscript } from '../../support/cli/transcript.ts';
import { LISTENER } from '../../support/package/fleets.ts';

const { quorate, transcript } = useTranscript();

const EXAMPLE = resolve('fleets.example.yml');

describe('quorate check', () => {
  it('summarizes a valid file', async () => {
    copyFileSync(EXAMPLE, 'fleets.yml');

    const { exit } = await quorate('check');

    expect(exit).toBe(0);
    await expect(transcript()).toMatchFileSnapshot('golden/check/example.txt');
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
    [`{ listener: "${LISTENER}" }`, /routing {6}Application Load Balancer, arn:aws:/],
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

    await quorate('check', file);

    await expect(transcript()).toMatchFileSnapshot('golden/check/standby.txt');
  });

  it('warns of sessions where the canary is off, as it is for members that require credentials', async () => {
    const file = newFile(`fleets:
  api:
    group: api
    networks: [10.77.0.0/16]
    member: { service: api.service, canary: off }
    application: { port: 8080, path: /health }
    standby: { group: green, cluster: green }
    routing: { classic: web }
    sessions: { maps: [sessions] }
`);

    expect(await quorate('check', file)).toMatchObject({ exit: 0, out: expect.stringMatching(/warning .*TLS/) });
  });

  it('explains that fleetKillsMax: 0 means never', async () => {
    const name = 'fleetKillsMax';
    const file = newFile(
      `fleets:\n  api: { mode: act, group: a, networks: [10.77.0.0/16], member: { service: a.service }, policy: { ${name}: 0 } }\n`,
    );

    const { exit, out } = await quorate('check', file);

    expect(exit).toBe(0);
    expect(out).toContain(`\napi  never evicts a member: mode is act, but policy.${name} is 0\n`);
  });

  it('reports every problem and refuses', async () => {
    const file = newFile('fleets:\n  api: { grop: x, mode: acts }\n');

    const { exit, out } = await quorate('check', file);

    expect(exit).toBe(1);
    expect(out).toBe('');
    await expect(transcript()).toMatchFileSnapshot('golden/check/problems.txt');
  });

  it('answers in JSON, problems included', async () => {
    const sound = await quorate('check', EXAMPLE, '--json');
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
