/**
 * Runs the CLI of the previous release against this version's functions, and the reverse, for every command that stores
 * something. Operators upgrade their CLI and the stack at different times, and a rollback mixes them too.
 */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { createDynamoStore } from '../../../src/aws/store/dynamo-store.ts';
import type { Row } from '../../../src/controller/ports.ts';
import { quorate, watched } from '../../support/cli/cli.ts';
import { checkoutOf, PREVIOUS_RELEASE } from '../../support/package/releases.ts';
import { type Caller, type CliOutput, PREFIX, runQuorate } from '../../support/region/packaged-fixture.ts';
import { type PackagedFleet, startPackagedFleet } from '../../support/region/packaged-fleet.ts';
import { skipWithoutMoto, until } from '../../support/region/region-fixture.ts';

type Version = 'previous' | 'current';
const folderOf = (version: Version): string => (version === 'current' ? '.' : checkoutOf(PREVIOUS_RELEASE.commit));

/** Long enough, on a busy machine, to build and package a release. */
const SETUP_MS = 900_000;
/** The fixture's members have no requests to drain, and no service that could stop them gracefully. */
const NO_WAITING = '      drain: 1s\n      stopDeadline: 5s\n';
const WHY = ['--reason', 'for the test'] as const;

const DESK = { host: 'desk' };
const RUNNER = { host: 'runner-1', isCi: true };
const OTHER_RUNNER = { host: 'runner-2', isCi: true };
/** Who pauses, and who must then be able to resume without `--yes`. */
const PAUSES: readonly (readonly [Caller, Caller])[] = [
  [DESK, DESK],
  [RUNNER, OTHER_RUNNER],
];

const expectFine = (ran: CliOutput): void => expect(ran).toMatchObject({ status: 0 });

it('covers every command that stores something', async () => {
  const covered = 'pause resume keep evict replace restart release failover abort retire doctor notify';
  // `rehearse` only signals a host. `watch` is the controller, whose rows the simulated rollbacks cover.
  const others =
    'init check package deploy remove status history probe plan explain audit report replay demo rehearse watch help';
  const names = Array.from((await quorate('--help')).out.matchAll(/^ {2}([a-z]+) {2,}\S/gm), ([, name]) => name);

  expect(new Set(names)).toEqual(new Set(`${covered} ${others}`.split(' ')));
});

it('finds the commit of the previous release, and fails if it is missing', () => {
  expect(folderOf('previous')).not.toBe('.');
  expect(() => checkoutOf('0000000')).toThrow('commit 0000000 is missing');
});

describe.skipIf(skipWithoutMoto).each<[Version, Version]>([
  ['current', 'previous'],
  ['previous', 'current'],
])('the %s functions', (functions, cli) => {
  let fleet: PackagedFleet;

  beforeAll(async () => {
    fleet = await startPackagedFleet((fleets) => `${fleets}${NO_WAITING}`, folderOf(functions));
    await fleet.whole();
  }, SETUP_MS);
  afterEach(async ({ task }) => {
    if (task.result?.state === 'fail') console.log((await fleet.quorate('status')).stdout);
  });
  afterAll(async () => await fleet?.stop());

  const run = async (version: Version, args: readonly string[], caller: Caller = DESK): Promise<CliOutput> =>
    await runQuorate(fleet.bench.endpoint, args, { ...caller, checkout: folderOf(version) });
  const loadRow = async (): Promise<Row> => {
    const table = { dynamo: fleet.aws.dynamodb };
    return await createDynamoStore({ table: `${PREFIX}-state`, clients: { once: table, retried: table } }).load('api');
  };
  /** The second-oldest member, which is not the master. */
  const member = (): string => fleet.members()[1] ?? '';

  describe(`with the ${cli} CLI`, () => {
    /** Sends a command, and returns the controller's decision. The exit code must agree with it. */
    const decisionOn = async (name: string, ...args: readonly string[]): Promise<string | undefined> => {
      const id = `${name}-${cli}`;
      const ran = await run(cli, [name, ...args, ...WHY, '--yes', '--no-wait', '--request-id', id]);
      const decided = (await loadRow()).state?.orders.find((each) => each.id === id);

      expect({ ...ran, decided }).toMatchObject({ status: decided?.status === 'refused' ? 1 : 0, decided: { id } });
      return decided?.status === 'refused' ? `refused: ${decided.detail}` : 'accepted';
    };

    it.each([
      [cli, cli],
      [cli, functions],
      [functions, cli],
    ])('pause by %s is lifted by resume of %s', async (pausing, resuming) => {
      for (const [pauser, resumer] of PAUSES) {
        // A pause function that answers is not bypassed, so nothing is written to stderr.
        expect(await run(pausing, ['pause', ...WHY], pauser)).toMatchObject({ status: 0, stderr: '' });
        expect((await loadRow()).pause).toMatchObject({ reason: WHY[1] });

        expectFine(await run(resuming, ['resume'], resumer));
        expect((await loadRow()).pause).toBeNull();
      }
    });

    // With a local store each CLI writes the row itself, as the functions of its version would.
    it('a pause is lifted after a rollback or an upgrade of the functions', async () => {
      const store = ['--store', await watched()];
      for (const [pauser, resumer] of PAUSES) {
        expectFine(await run(functions, ['pause', ...store], pauser));
        const resumed = await run(cli, ['resume', ...store], resumer);

        expect(resumed).toMatchObject({ status: 0, stdout: expect.stringContaining('fleet api resumed') });
      }
    });

    it('keep protects an instance, and ends the protection', async () => {
      const id = member();
      const kept = async () => (await loadRow()).state?.summary?.kept ?? [];

      expectFine(await run(cli, ['keep', id, ...WHY]));
      await until(async () => (await kept()).some(({ instanceId }) => instanceId === id));
      expectFine(await run(cli, ['keep', id, '--end']));
      await until(async () => (await kept()).length === 0);
    });

    it('notify sends a test message', async () => {
      const before = fleet.bench.mails.length;

      expectFine(await run(cli, ['notify', '--test']));
      await until(async () => await Promise.resolve(fleet.bench.mails.length > before));
    });

    it('doctor stores a report that status shows', async () => {
      const { stdout } = await run(cli, ['doctor', '--json']);

      expect(stdout).toContain('"capabilities"');
      for (const version of [cli, functions]) expect((await run(version, ['status'])).stdout).toMatch(/^doctor +\d/m);
    });

    // The fixture's members never confirm their backups, so a safety rule blocks the replacement until `evict` ends it.
    it('replace begins a graceful replacement, and evict ends it', async () => {
      const id = member();

      expect(await decisionOn('replace', id)).toBe('accepted');
      await until(async () => (await loadRow()).state?.summary?.holds.some(({ rail }) => rail === 'I13'));
      expect(await decisionOn('evict', id)).toBe('accepted');
      await until(async () => await Promise.resolve(fleet.bench.instances.find(id)?.state === 'terminated'));
      await until(async () => (await loadRow()).state?.retirement === null);
      await fleet.whole();
    });

    it('failover begins, and abort rolls it back', async () => {
      expect(await decisionOn('failover')).toBe('accepted');
      expect(await decisionOn('abort')).toBe('accepted');
      await until(async () => (await loadRow()).state?.failover === null);
      await fleet.whole();
    });

    it('retire is decided', async () => {
      expect(await decisionOn('retire')).toMatch(/^refused: .*no group was kept running/);
    });

    // Only this version has the command, and only its functions can quarantine a member.
    it('release is refused with the reason, and stores no command', async () => {
      const before = await loadRow();
      const ran = await run(cli, ['release', member(), ...WHY, '--yes']);
      const after = await loadRow();

      const reason = cli === 'current' ? 'cannot release a member: deploy this one first' : "unknown command 'release'";
      expect(ran).toMatchObject({ status: cli === 'current' ? 1 : 2, stderr: expect.stringContaining(reason) });
      expect(after.state?.orders).toEqual(before.state?.orders);
      expect(after.orders.map(({ id }) => id)).toEqual(before.orders.map(({ id }) => id));
    });

    // The functions show that they understood the command by naming its member.
    it('restart is decided', async () => {
      const request = `restart-${cli}`;
      const ran = await run(cli, ['restart', member(), ...WHY, '--yes', '--request-id', request]);
      const { orders, state } = await loadRow();
      const detail = state?.orders.find(({ id }) => id === request)?.detail ?? '';

      expect(ran.status).not.toBe(0);
      expect(detail).toContain(`last copy (I13): ${member()}`);
      expect(orders.filter(({ id }) => id === request && detail === '')).toEqual([]);
    });
  });
});
