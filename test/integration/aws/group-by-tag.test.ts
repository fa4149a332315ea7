/**
 * Takes a fleet that selects its group by tag through a blue/green deployment. Uses the packaged functions with their
 * roles, over the AWS wire protocol.
 */
import { CreateAutoScalingGroupCommand, DeleteAutoScalingGroupCommand } from '@aws-sdk/client-auto-scaling';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { GROUP } from '../../../lab/aws/world/world.ts';
import { BY_TAG } from '../../../src/config/fleet.ts';
import type { DoctorReport } from '../../../src/doctor/report.ts';
import { NEXT_GROUP, type PackagedFleet, startPackagedFleet } from '../../support/region/packaged-fleet.ts';
import { skipWithoutMoto, until } from '../../support/region/region-fixture.ts';
import { throughTopic } from '../../unit/controller/alarms/alarms.ts';

const AMBIGUOUS = `${NEXT_GROUP} and ${GROUP} have the tag quorate:fleet=api and receive traffic`;

describe.skipIf(skipWithoutMoto)('a fleet that follows its tag', { timeout: 300_000 }, () => {
  let fleet: PackagedFleet;

  beforeAll(async () => {
    fleet = await startPackagedFleet((text) =>
      text.replace(`group: ${GROUP}\n`, `group: ${BY_TAG}\n`).replaceAll(/^ +(standby|routing):.*\n/gm, ''),
    );
    await fleet.whole();
  });
  afterAll(async () => await fleet?.stop());

  const idsIn = (group: string): readonly string[] =>
    [...(fleet.bench.scaling.groups.get(group)?.members.values() ?? [])]
      .filter(({ lifecycle }) => lifecycle === 'InService')
      .map(({ instanceId }) => instanceId);
  const statusText = async (): Promise<string> => (await fleet.quorate('status')).stdout.replaceAll(/\s+/g, ' ');
  /** Retries, because on a busy machine an AWS call may time out and leave the check `not-checked`. */
  const untilChecked = async (wanted: string) =>
    await until(async () => {
      const request = { fleet: 'api', trigger: 'person' };
      const { report } = (await fleet.invoke('doctor', request)) as { report?: DoctorReport };
      const checks = report?.capabilities.flatMap((each) => each.checks) ?? [];
      return checks.find(({ id, status }) => id === wanted && status !== 'not-checked');
    });

  it('takes no action while two groups receive traffic, and then evicts in the new one without a deploy', async () => {
    const { bench, world } = fleet;
    const arns = [...(bench.scaling.groups.get(GROUP)?.targetGroupArns ?? [])];
    await bench.clients.autoScaling.send(
      new CreateAutoScalingGroupCommand({
        AutoScalingGroupName: NEXT_GROUP,
        MinSize: 3,
        MaxSize: 6,
        LaunchTemplate: { LaunchTemplateId: world.launchTemplateId },
        VPCZoneIdentifier: Object.values(world.subnets).join(','),
        TargetGroupARNs: arns,
        Tags: [{ Key: 'quorate:fleet', Value: 'api', PropagateAtLaunch: true }],
      }),
    );
    await until(async () => idsIn(NEXT_GROUP).length === 3);
    const from = bench.journal.find().length;

    const [, hung = ''] = idsIn(GROUP);
    fleet.hosts.signal(hung, 'SIGSTOP');
    await until(async () => /blocked.*receive\s+traffic/s.test(await statusText()));
    expect(await statusText()).toContain(`group ${GROUP}, selected by tag; ${AMBIGUOUS}`);
    expect(await untilChecked('group')).toMatchObject({
      status: 'failed',
      detail: expect.stringContaining(AMBIGUOUS),
    });

    for (const arn of arns) await Promise.all(idsIn(GROUP).map(async (id) => await bench.targets.deregister(arn, id)));
    await until(async () => (await fleet.status()).following?.group === NEXT_GROUP);
    const { nodes } = await fleet.status();
    expect(new Set(nodes.map(({ instanceId }) => instanceId))).toEqual(new Set(idsIn(NEXT_GROUP)));
    const deleted = { AutoScalingGroupName: GROUP, ForceDelete: true };
    await bench.clients.autoScaling.send(new DeleteAutoScalingGroupCommand(deleted));
    await until(async () => fleet.members().length === 3);
    await until(async () => (await fleet.status()).cluster?.condition === 'Quorate');
    expect(fleet.changes(from)).toEqual([]);

    const dimensions = { AutoScalingGroupName: NEXT_GROUP };
    const alarm = throughTopic({ name: 'errors', atMs: Date.now(), dimensions });
    expect(await fleet.invoke('alarm', alarm)).toMatchObject({ answer: 'woken' });
    expect(await untilChecked('tags')).toMatchObject({ status: 'ok' });

    const [, victim = ''] = idsIn(NEXT_GROUP);
    fleet.hosts.signal(victim, 'SIGSTOP');
    await until(async () => bench.instances.find(victim)?.state === 'terminated');
    expect(fleet.changes(from).map(({ action }) => action)).toEqual(
      expect.arrayContaining(['DeregisterTargets', 'TerminateInstanceInAutoScalingGroup']),
    );
    expect(bench.journal.find().filter(({ status }) => status === 403)).toEqual([]);
  });

  it('fails doctor when the followed group has no target group', async () => {
    const group = (await fleet.status()).following?.group ?? '';
    fleet.bench.scaling.groups.get(group)?.targetGroupArns.clear();

    expect(await untilChecked('group')).toMatchObject({
      status: 'failed',
      detail: expect.stringContaining(`group ${group} has no target group`),
    });
  });
});
