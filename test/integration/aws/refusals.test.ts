/**
 * Commands and alarms that must do no harm, on the packaged functions, over the AWS wire protocol and with running
 * members. A refused command changes nothing and gives the operator the reason. A duplicate is executed once.
 */
import { PutEventsCommand } from '@aws-sdk/client-eventbridge';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { JournalEntry } from '../../../lab/aws/gateway/journal.ts';
import { isDenial } from '../../../lab/aws/iam/denial.ts';
import { unusedPermissions } from '../../../lab/measure/unused-permissions.ts';
import { isDaily } from '../../../lab/scenarios/evidence.ts';
import { PREFIX } from '../../support/region/packaged-fixture.ts';
import { type PackagedFleet, startPackagedFleet } from '../../support/region/packaged-fleet.ts';
import { endLease, skipWithoutMoto, until } from '../../support/region/region-fixture.ts';
import { throughBus, throughTopic } from '../../unit/controller/alarms/alarms.ts';

/** The member is deregistered from the target groups of both load balancers, killed, and replaced. */
const STEPS = ['DeregisterTargets', 'DeregisterTargets', 'SendCommand', 'TerminateInstanceInAutoScalingGroup'];
const KILL = `${PREFIX}-kill-member`;
const QUERIES = [
  { kind: 'status' },
  { kind: 'orders' },
  { kind: 'plan' },
  { kind: 'explain' },
  { kind: 'probe' },
  { kind: 'failover', order: 'failover' },
  { kind: 'failover', order: 'move' },
];
/** IAM permissions that these tests do not use, each with the reason. */
const EXPECTED_UNUSED = {
  'query/See ec2:DescribeSpotInstanceRequests': 'no instance here is a spot instance',
  'invoke/Undelivered sqs:SendMessage': 'the scheduler of the lab loses no tick',
  'people/Forward sns:Publish': "the lab delivers events to a topic without checking the rule's role",
  pause: 'it is for programs; test/integration/state-table/pause.test.ts plays it',
  audit: 'once a day; lab/test/emulator/permissions.test.ts plays it',
  resume: 'for a controller that is gone; lab/test/emulator/permissions.test.ts plays that',
};
/** Long enough, on a busy machine, for packaging or for an eviction plus a lease expiry. */
const TIMEOUT_MS = 600_000;

describe.skipIf(skipWithoutMoto)('on the packaged functions', () => {
  let fleet: PackagedFleet;

  beforeAll(async () => {
    fleet = await startPackagedFleet();
    fleet.hosts.confirmBackups();
    await untilRecovered();
  }, TIMEOUT_MS);
  afterEach(async () => await resumeController(), TIMEOUT_MS);
  afterAll(async () => await fleet?.stop());

  /** A member that hangs before backups are in sync again may hold a last copy, and is then not evicted (I13). */
  const untilRecovered = async (): Promise<void> => {
    await fleet.whole();
    await until(async () => (await fleet.status()).backupSync === 'synced');
  };
  const resumeController = async (): Promise<void> => {
    const { schedules } = fleet.bench;
    schedules.setPaused(false);
    for (const name of schedules.names().filter((each) => !isDaily(each))) schedules.fire(name);
    await untilRecovered();
  };
  const stopController = async (): Promise<void> => {
    const { schedules, lambda } = fleet.bench;
    schedules.setPaused(true);
    await lambda.kill(`${PREFIX}-schedule`);
    await lambda.kill(`${PREFIX}-alarm`);
    await endLease(fleet.aws.dynamodb, `${PREFIX}-state`);
    await until(async () => (await fleet.status()).lease === null);
  };
  const journalLength = (): number => fleet.bench.journal.find().length;
  const evict = async (instanceId: string, ...more: readonly string[]) =>
    await fleet.quorate('evict', instanceId, '--reason', 'for the test', '--yes', ...more);
  const refused = (reasonPattern: string) => ({
    status: 1,
    stderr: expect.stringMatching(new RegExp(`^refused: .*${reasonPattern}`, 'm')),
  });
  const untilTerminated = async (instanceId: string): Promise<void> => {
    await until(async () => fleet.bench.instances.find(instanceId)?.state === 'terminated');
  };
  const stepsOf = (changes: readonly JournalEntry[]) =>
    changes.filter(({ status }) => status === 200).map(({ action }) => action);

  it('a command for an instance of another group is refused before it is stored', async () => {
    const { orders } = await fleet.status();
    const after = journalLength();

    const result = await evict(fleet.outsider);

    expect(result).toMatchObject(refused(`${fleet.outsider} is not in the group of fleet api`));
    expect((await fleet.status()).orders).toEqual(orders);
    expect(fleet.changes(after)).toEqual([]);
  });

  it(
    'a command is refused while another is in flight, and changes nothing',
    async () => {
      const [, victim = '', other = ''] = fleet.members();
      const release = fleet.bench.ssm.hold(victim, KILL);
      const first = await evict(victim, '--no-wait');
      await until(async () =>
        fleet.bench.ssm.all().some(({ instanceId, document }) => instanceId === victim && document === KILL),
      );
      const after = journalLength();

      const result = await evict(other);
      const changes = fleet.changes(after);
      release();

      expect(first).toMatchObject({ status: 0 });
      expect(result).toMatchObject(refused(`one action at a time \\(I1\\): ${victim} is being removed`));
      expect(changes).toEqual([]);
      await untilTerminated(victim);
    },
    TIMEOUT_MS,
  );

  it(
    'a command to evict the last healthy member is refused, and changes nothing',
    async () => {
      const [last = '', ...hung] = fleet.members();
      const after = journalLength();
      for (const id of hung) fleet.hosts.signal(id, 'SIGSTOP');
      await until(async () => (await fleet.status()).cluster?.condition === 'QuorumLost');

      const result = await evict(last);

      for (const id of hung) fleet.hosts.signal(id, 'SIGCONT');
      expect(result).toMatchObject(
        refused('quorum protection \\(I3\\): eviction would break quorum: it would leave 0 of 3 healthy, 2 required'),
      );
      expect(fleet.changes(after)).toEqual([]);
    },
    TIMEOUT_MS,
  );

  it(
    'an alarm that is delivered twice on each delivery path causes one eviction',
    async () => {
      const [, victim = ''] = fleet.members();
      await stopController();
      const alarms = fleet.bench.lambda.find(`${PREFIX}-alarm`);
      const earlier = alarms.invocations.length;
      const name = `${PREFIX}-api-twice`;
      const parts = { name, atMs: Date.now(), dimensions: { Fleet: 'api' } };
      const { source, resources, detail, 'detail-type': type } = throughBus(parts);
      const entry = { Source: source, DetailType: type, Resources: resources };
      const put = new PutEventsCommand({ Entries: [{ ...entry, Detail: JSON.stringify(detail) }] });
      const after = journalLength();
      fleet.hosts.signal(victim, 'SIGSTOP');

      await Promise.all([fleet.aws.events.send(put), fleet.aws.events.send(put)]);
      await until(async () => (await fleet.status()).lease !== null && alarms.busy() === 1);
      const late = [await fleet.invoke('alarm', throughTopic(parts)), await fleet.invoke('alarm', throughTopic(parts))];
      await untilTerminated(victim);
      await resumeController();
      await until(async () => alarms.busy() === 0);

      const repeated = {
        answer: 'woken',
        fleets: { api: expect.stringMatching(/^already watching: /) },
      };
      expect(late).toEqual([expect.objectContaining(repeated), expect.objectContaining(repeated)]);
      const ends = alarms.invocations
        .slice(earlier)
        .filter(({ payload }) => payload.includes(name))
        .map(({ payload }) => (JSON.parse(payload) as { fleets: Record<string, unknown> }).fleets);
      expect(ends.length).toBeGreaterThanOrEqual(4);
      expect(stepsOf(fleet.changes(after)).toSorted()).toEqual(STEPS);
    },
    TIMEOUT_MS,
  );

  it(
    'a duplicate command is executed once, by the command function itself when no controller is running',
    async () => {
      const [, victim = ''] = fleet.members();
      await stopController();
      const release = fleet.bench.ssm.hold(victim, KILL);
      const after = journalLength();

      const given = [1, 2].map(async () => await evict(victim, '--request-id', 'r-1', '--no-wait'));
      await until(async () => fleet.bench.ssm.all().some((each) => each.instanceId === victim));
      // Exercise the query's permission to read an SSM command's status. The query reads it only while the command is
      // pending, and SSM stops trying to deliver a command after 30 s.
      await until(async () => {
        await fleet.ask({ kind: 'plan' });
        return fleet.bench.journal.find({ who: `${PREFIX}-query`, action: 'ListCommandInvocations' }).length > 0;
      });
      const restoreCapacity = fleet.bench.capacity.exhaust();
      release();
      const answers: unknown[] = [];
      for (const query of QUERIES) answers.push(await fleet.ask(query));
      const result = await Promise.all(given);
      // The query reads scaling activities only while the group lacks an instance, so no successor may launch before.
      await untilTerminated(victim);
      await fleet.ask({ kind: 'plan' });
      restoreCapacity();
      await resumeController();

      expect(result.map(({ status }) => status)).toEqual([0, 0]);
      const changes = fleet.changes(after);
      expect(stepsOf(changes).toSorted()).toEqual(STEPS);
      expect(changes.slice(0, 3).map(({ who }) => who)).toEqual(STEPS.slice(0, 3).map(() => `${PREFIX}-command`));
      expect(answers).toEqual(QUERIES.map(({ kind }) => expect.objectContaining({ ok: true, kind })));
    },
    TIMEOUT_MS,
  );

  it('no call was denied, and no granted permission was unused', () => {
    const { journal, rights } = fleet.bench;
    // doctor.test.ts checks the doctor's permissions, and the lab's scenarios check the controller permissions that an
    // eviction does not use.
    const inScope = (names: readonly string[]) => names.filter((name) => !/^(watch|lead|doctor|stack)\//.test(name));
    const granted = inScope(rights.granted());

    expect(journal.find().filter(({ code }) => isDenial(code))).toEqual([]);
    expect(unusedPermissions([{ rights: { granted, used: inScope(rights.used()) } }], EXPECTED_UNUSED)).toEqual([]);
  });
});
