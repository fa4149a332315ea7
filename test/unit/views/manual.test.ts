/** The commands that `plan` prints in shadow mode. test/e2e/fleet/by-hand.test.ts runs them with the AWS CLI. */
import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { createCliWriter } from '../../../src/aws/actions/cli-writer.ts';
import { createClients } from '../../../src/aws/sdk/clients.ts';
import { manualLines } from '../../../src/cli/inspect/manual-lines.ts';
import type { CliWriter } from '../../../src/controller/ports.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { type ManualPlan, manualPlanOf } from '../../../src/views/manual.ts';
import { FLEET, SETTINGS } from '../../support/aws/wire-fleet.ts';
import {
  HEALTHY_THREE,
  hung,
  instance,
  inventoryOf,
  killed,
  POLICY,
  play,
  quorate,
  type Scene,
  T0,
  withVictim,
  works,
} from '../../support/core/observations.ts';
import { evaluateScene } from '../../support/evaluation.ts';
import { HUNG, LOST } from '../../support/messages.ts';

const NAMES: CliWriter = {
  checks: () => [],
  commandsOf: async (act) => {
    const what = 'target' in act ? act.target.instanceId : 'processes' in act && act.processes;
    return await Promise.resolve({ ok: true, value: [`${act.kind} ${String(what)}`] });
  },
};

interface Given {
  readonly policy?: Partial<Policy>;
  readonly afterMs?: number;
  readonly cli?: CliWriter;
}

/** Returns the manual remediation plan after the scene has lasted for `afterMs` in shadow mode. */
const manualOf = async (scene: Scene, given: Given = {}): Promise<ManualPlan | null> => {
  const { afterMs = 60_000, cli = NAMES } = given;
  const policy: Policy = { ...POLICY, mode: 'shadow', ...given.policy };
  const steps = play([{ fromMs: T0 + 1_000, scene }], T0 + afterMs, { state: quorate(), policy });
  const parts = { state: steps.at(-1)!.state, policy, nowMs: T0 + afterMs + 1_000 };
  return await manualPlanOf(evaluateScene(scene, parts), cli);
};
const commandsIn = (steps: ManualPlan['steps'] = []): readonly string[] => steps.flatMap(({ commands }) => commands);
const commandsFor = async (scene: Scene, given?: Given): Promise<readonly string[]> =>
  commandsIn((await manualOf(scene, given))?.steps);
const withThird = (scene: Scene, more: Parameters<typeof instance>[1]): Scene => ({
  ...scene,
  instances: (scene.instances ?? [1, 2, 3].map((n) => instance(n))).map((each) =>
    each.instanceId === 'i-3' ? { ...each, ...more } : each,
  ),
});
/** Two members have crashed, so they hold no data that a quarantine could keep. */
const CRASHED: Scene = { ...LOST, sights: { ...LOST.sights, 2: killed, 3: killed } };
const KEPT = { kept: { reason: 'heap dump', untilMs: null } };

describe('the manual plan', () => {
  it('is absent for a healthy fleet, within the tolerance, and in mode act', async () => {
    expect(await manualOf(HEALTHY_THREE)).toBeNull();
    expect(await manualOf(HUNG, { afterMs: 4_000 })).toBeNull();
    expect(await manualOf(HUNG, { policy: { mode: 'act' }, afterMs: 10_000 })).toBeNull();
  });

  it('evicts a hung member', async () => {
    expect(await commandsFor(HUNG)).toEqual(['deregister i-3', 'kill i-3', 'replace i-3']);
  });

  it('says how to restart a degraded member', async () => {
    const manual = await manualOf(withVictim({ ...works(1, 2, 3), application: killed.application }), {
      policy: { restart: true },
      afterMs: 340_000,
    });
    expect(manual?.summary).toMatch(/^i-3 keeps failing its application check.*start it/);
  });

  it('forces the termination of a host without an agent', async () => {
    const manual = await manualOf(withThird(HUNG, { agentOnline: false }));
    expect(commandsIn(manual?.steps)).toEqual(['deregister i-3', 'replace i-3', 'terminate i-3']);
    expect(manual?.notes).toEqual([expect.stringContaining('heartbeat timeout')]);
  });

  it('replaces a member that is down only after its startup grace', async () => {
    const down = withVictim(killed, [1, 2]);
    const waiting = await manualOf(down);
    expect(waiting).toMatchObject({
      steps: [],
      summary: expect.stringContaining('may be restarting'),
    });
    const due = await manualOf(down, { afterMs: 700_000 });
    expect(commandsIn(due?.steps)).toContain('replace i-3');
    expect(due?.notes).toEqual([expect.stringContaining('stopped i-3 on purpose')]);
  });

  it.each([
    ['a kept instance', withThird(HUNG, KEPT), {}, 'heap dump'],
    ['a missing tag', withThird(HUNG, { tagged: false }), {}, 'I11'],
    ['the rate limit', HUNG, { fleetKillsMax: 0 }, 'I9'],
    ...[HUNG, LOST].map((scene) => {
      const pause = { by: 'ana', reason: 'upgrade', atMs: T0, untilMs: null };
      return ['a pause', { ...scene, more: { pause } }, {}, 'paused by ana'] as const;
    }),
  ] as const)('has no commands under %s', async (_, scene, policy, why) => {
    const manual = await manualOf(scene, { policy });
    expect(manual).toMatchObject({ steps: [], summary: expect.stringContaining(why) });
  });

  it('kills, but does not terminate, while others change the group', async () => {
    const otherActors = [{ kind: 'instanceRefresh', detail: 'refresh 7' }] as const;
    const manual = await manualOf({ ...HUNG, inventory: { otherActors } });
    expect(commandsIn(manual?.steps)).toEqual(['deregister i-3', 'kill i-3']);
    expect(manual?.notes).toEqual([expect.stringContaining('refresh 7')]);
  });

  it('rebuilds without quorum, and resumes only what it suspends', async () => {
    const manual = await manualOf({ ...CRASHED, inventory: { suspended: ['AZRebalance'] } });
    expect(manual?.summary).toContain('expected loss: about 33 %');
    expect(commandsIn(manual?.steps)).toEqual([
      'suspend HealthCheck,ReplaceUnhealthy',
      'kill i-2',
      'replace i-2',
      'kill i-3',
      'replace i-3',
    ]);
    expect(commandsIn(manual?.afterwards)).toEqual(['unsuspend HealthCheck,ReplaceUnhealthy']);
  });

  it('has only words for members that Quorate would quarantine', async () => {
    expect(await manualOf(LOST)).toMatchObject({ steps: [], summary: expect.stringContaining('quarantine i-2, i-3') });
  });

  it('leaves a kept instance out of a rebuild', async () => {
    const commands = await commandsFor(withThird(CRASHED, KEPT));
    expect(commands.slice(1)).toEqual(['kill i-2', 'replace i-2']);
  });

  it("does not rebuild on the probers' evidence alone", async () => {
    expect(await commandsFor({ sights: { ...LOST.sights, 2: hung } })).toEqual([]);
  });

  it('explains how to fail over', async () => {
    const other = {
      inventory: { ok: true, value: inventoryOf([], { desired: 0, max: 9 }) },
      rounds: [],
    };
    const routing = { ok: true, value: { side: 'blue', preview: null } };
    const move = { other, routing, previews: [], courier: { ok: true, value: null } };
    const scene = { ...LOST, more: { move } } as Scene;
    const manual = await manualOf(scene, { policy: { standby: true, sessions: true } });
    expect(manual).toMatchObject({ steps: [], summary: expect.stringContaining('Set mode: act') });
  });
});

describe('the pasted script', () => {
  const GROUP = `it's --a "group" $(exit 9)`;
  const ACCOUNT = '123456789012';

  /**
   * Runs the printed rebuild script in bash, with a shell function in place of the AWS CLI, and records each call's
   * arguments.
   */
  const paste = async (world: Readonly<Record<string, string>> = {}) => {
    const clients = createClients();
    clients.retried.autoScaling.config.region = async () => await Promise.resolve('eu-west-1');
    const settings = { ...SETTINGS, target: { account: ACCOUNT, region: 'eu-west-1', stage: 'a' } };
    const cli = createCliWriter({ fleet: { ...FLEET, group: GROUP }, settings, clients });
    const lines = manualLines(await manualOf(CRASHED, { cli }), T0);
    clients.destroy();
    const from = lines.findIndex((line) => line.startsWith('AWS_PAGER'));
    const script = `
      aws() { (IFS='|'; echo "$*" >&2); echo "$ACCOUNT"; [ "$2" != "$FAILS" ]; }
      date() { echo "$NOW"; }
      export -f aws date
      ${lines.slice(from, lines.indexOf('EOF') + 1).join('\n')}`;
    const env = { PATH: process.env['PATH'], ACCOUNT, NOW: `${T0 / 1000 + 300}`, ...world };
    const { status, stderr } = spawnSync('bash', ['--norc', '-c', script], {
      env,
      encoding: 'utf8',
    });
    const calls = stderr
      .split('\n')
      .filter(Boolean)
      .map((line) => line.split('|'));
    return { status, calls, actions: calls.map(([, action]) => action) };
  };

  it('names the region and the group, and gives the host minutes', async () => {
    const { status, calls } = await paste();
    expect(status).toBe(0);
    expect(calls.filter((call) => !call.join(' ').includes('--region eu-west-1'))).toEqual([]);
    expect(calls[1]).toContain(GROUP);
    expect(JSON.parse(calls[2]?.find((word) => word.startsWith('{')) ?? '')).toMatchObject({
      InstanceId: ['i-2'],
      Fence: ['1'],
      StartedBefore: [`${T0 + 1_000}`],
      NotAfter: [`${T0 + 361_000}`],
    });
  });

  it('does nothing when it has expired, or in another account', async () => {
    expect(await paste({ NOW: `${T0 / 1000 + 361}` })).toMatchObject({ status: 1, actions: [] });
    const elsewhere = await paste({ ACCOUNT: '210987654321' });
    expect(elsewhere).toMatchObject({ status: 1, actions: ['get-caller-identity'] });
  });

  it.each(['send-command', 'wait'])('terminates nothing after a failed %s', async (FAILS) => {
    const { status, actions } = await paste({ FAILS });
    expect([status, actions]).toEqual([1, expect.arrayContaining([FAILS])]);
    expect(actions.join()).not.toContain('terminate');
  });
});
