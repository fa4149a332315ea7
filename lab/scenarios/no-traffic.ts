/** Members are healthy, but the load balancer sends them no requests. They must not count as serving. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  AttachLoadBalancerTargetGroupsCommand,
  CompleteLifecycleActionCommand,
  DetachLoadBalancerTargetGroupsCommand,
  PutLifecycleHookCommand,
} from '@aws-sdk/client-auto-scaling';
import { GROUP } from '../aws/world/world.ts';
import type { Stage } from '../run/stage/stage.ts';
import { once, onlyActions, soon } from './evidence.ts';
import { isResolved, mailed, paged, resolved } from './notifications.ts';
import { isRecoveryMailed, LAST } from './paged.ts';
import { at, type Played, type Scenario } from './scenario.ts';

const POLL_EVERY_MS = 200;

const attachmentOf = ({ world }: Stage) => ({ AutoScalingGroupName: GROUP, TargetGroupARNs: [world.targetGroupArn] });

/** The page is due within this time, so the target group stays detached for as long. */
const DETACHED_MS = 60_000;
const UNREGISTERED = /no member is registered in the load balancer/;

const pagedInTime = ({ stage, faultAtMs }: Played): readonly string[] =>
  stage.region.mails.some(({ subject, atMs }) => UNREGISTERED.test(subject) && atMs - faultAtMs <= DETACHED_MS)
    ? []
    : ['no page within a minute says that no member is registered'];

const targetGroupDetached: Scenario = {
  name: 'target-group-detached',
  title: 'The target group is detached from the Auto Scaling group',
  story:
    'A Terraform run detaches the target group, and Auto Scaling deregisters every instance. All members are healthy, but the load ' +
    'balancer answers every request with 503. Quorate must page within a minute and take no action. Then an operator attaches the ' +
    'target group again, and the incident must close.',
  evidence: 'fault',
  removesItself: false,
  strikes: 'none',
  serves: true,
  mayStay: true,
  hasPager: true,
  drainS: 10,
  isOver: isResolved,
  strike: async (stage) =>
    await at(stage.region.clients.autoScaling.send(new DetachLoadBalancerTargetGroupsCommand(attachmentOf(stage)))),
  passes: {
    afterMs: DETACHED_MS,
    end: async (stage) => {
      await stage.region.clients.autoScaling.send(new AttachLoadBalancerTargetGroupsCommand(attachmentOf(stage)));
    },
  },
  expect: (played) => [
    ...onlyActions(played, []),
    ...paged(played.stage, UNREGISTERED, /target group/),
    ...pagedInTime(played),
    ...resolved(played.stage),
  ],
};

const HOOK = { AutoScalingGroupName: GROUP, LifecycleHookName: 'register-in-inventory' };
const NO_TRAFFIC = /not recovered: no traffic reaches (i-[0-9a-f]+)/;

/** Acts as an operator who reads the message, and completes the hook of the instance that it names. */
const completeHookWhenTold = async ({ region }: Stage): Promise<void> => {
  const named = (): string | undefined => NO_TRAFFIC.exec(region.mails.map(({ subject }) => subject).join('\n'))?.[1];
  while (named() === undefined) await sleep(POLL_EVERY_MS, undefined, { ref: false });
  await region.clients.autoScaling.send(
    new CompleteLifecycleActionCommand({ ...HOOK, InstanceId: named(), LifecycleActionResult: 'CONTINUE' }),
  );
};

const recoveredOnlyAfterHook = ({ stage: { region } }: Played): readonly string[] => {
  const [completion] = region.journal.find({ action: 'CompleteLifecycleAction', about: /register-in-inventory/ });
  const recovery = region.mails.find(({ subject }) => LAST.test(subject));
  if (recovery === undefined) return ['no message says that the fleet has recovered'];
  return recovery.atMs > (completion?.atMs ?? Infinity) ? [] : ['recovery was announced while the hook was pending'];
};

const launchHookStuck: Scenario = {
  name: 'launch-hook-stuck',
  title: 'A replacement joins the cluster, but its launch lifecycle hook is not completed',
  story:
    'A member crashes and is replaced. The new member joins the cluster, but its instance stays in Pending:Wait and gets no requests. ' +
    'Quorate must not announce a recovery. After 3 min it must name the hook. An operator then completes it, and the incident must close.',
  evidence: 'fault',
  removesItself: true,
  strikes: 'member',
  replaces: true,
  drainS: 10,
  cureCapMs: 300_000,
  isOver: isRecoveryMailed,
  arrange: async ({ region }) => {
    await region.clients.autoScaling.send(
      new PutLifecycleHookCommand({ ...HOOK, LifecycleTransition: 'autoscaling:EC2_INSTANCE_LAUNCHING' }),
    );
  },
  strike: async (stage, { victim }) => {
    soon(async () => await completeHookWhenTold(stage));
    return await at(stage.faults.killProcess(victim.instanceId));
  },
  expect: (played) => [
    ...mailed(played.stage, NO_TRAFFIC, /launch lifecycle hook/),
    ...recoveredOnlyAfterHook(played),
    ...once('replaced by a newcomer', played.launched.length),
  ],
};

export const NO_TRAFFIC_SCENARIOS: readonly Scenario[] = [targetGroupDetached, launchHookStuck];
