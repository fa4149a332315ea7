/**
 * Scenarios that check which emails operators get from the SNS topic, how many they get, and what the CLI then prints.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { CreateOrUpdateTagsCommand } from '@aws-sdk/client-auto-scaling';
import { SendCommandCommand } from '@aws-sdk/client-ssm';
import { CLUSTER, changeUserData, GROUP } from '../aws/world/world.ts';
import { PLAN } from '../run/interfaces.ts';
import type { Stage } from '../run/stage/stage.ts';
import { documentsOf } from './commands.ts';
import { soon } from './evidence.ts';
import { all, quorumLoss } from './quorum.ts';
import { at, type Cast, type FleetMember, LONG_LAST_COPY_WAIT, type Played, type Scenario } from './scenario.ts';
import { hang } from './single-node.ts';
import { misread, type Typed, type, typeAndWait } from './typed.ts';

export const LAST = /: recovered/;
const TEST = /this is only a test/;

/** The subjects of incident notifications, without test messages. */
const incidentSubjectsOf = ({ region }: Stage): readonly string[] =>
  region.mails.map(({ subject }) => subject).filter((subject) => !TEST.test(subject));

export const isRecoveryMailed = (stage: Stage): boolean =>
  incidentSubjectsOf(stage).some((subject) => LAST.test(subject));

/** Checks that exactly these subjects were mailed, in this order. */
export const mailedInOrder = ({ stage }: Played, ...subjects: readonly RegExp[]): readonly string[] => {
  const heard = incidentSubjectsOf(stage);
  const isRight = heard.length === subjects.length && subjects.every((each, n) => each.test(heard[n] ?? ''));
  return isRight ? [] : [`people heard ${heard.length} messages: ${heard.join(' | ')}`];
};

const POLL_EVERY_MS = 500;

/**
 * Waits for a notification that names a remedy. While Quorate only gives members time to recover, an operator would
 * wait for the next one.
 */
const untilPaged = async ({ region }: Stage): Promise<void> => {
  while (region.mails.every(({ subject, text }) => TEST.test(subject) || text.includes('time to recover')))
    await sleep(POLL_EVERY_MS);
};

/** Runs every query and every harmless command. Commands that briefly block Quorate come last. */
const askAll = async ({ victim, peers: [peer] }: Cast): Promise<readonly Typed[]> => {
  const kept = peer?.instanceId ?? '';
  const commands = [
    ['status'],
    ['explain', victim.instanceId],
    ['plan'],
    ['history'],
    ['failover', '--dry-run'],
    ['evict', victim.instanceId, '--dry-run'],
    ['notify', '--test'],
    ['keep', kept, '--for', '10m', '--reason', 'heap dump'],
    ['keep', kept, '--end'],
    ['pause', '--reason', 'looking at it'],
    ['resume'],
  ];
  const typed: Typed[] = [];
  for (const command of commands) typed.push(await type(...command));
  return typed;
};

/** The CLI commands that this run has executed. Module state is safe here, because each run has its own process. */
const typed: Typed[] = [];
let isAsked = false;

/** Runs the commands once an operator has been paged. */
const askWhenPaged = (stage: Stage, cast: Cast, then = async (): Promise<unknown> => null): void =>
  soon(async () => {
    await untilPaged(stage);
    typed.push(...(await askAll(cast)));
    await then();
    isAsked = true;
  });

const isOver = (stage: Stage): boolean => isAsked && isRecoveryMailed(stage);

const tested = ({ stage }: Played): readonly string[] =>
  stage.region.mails.some(({ subject }) => TEST.test(subject)) ? [] : ['no test message came'];

const pagedEviction: Scenario = {
  ...hang,
  name: 'paged-eviction',
  title: 'A member hangs, and operators get two notifications',
  story:
    'A member hangs and is evicted. Operators are notified just before the eviction and when the replacement has joined. They have ' +
    'nothing to do, so further messages would be noise. One operator queries Quorate anyway.',
  isOver,
  strike: async (stage, cast) => {
    askWhenPaged(stage, cast);
    return await hang.strike(stage, cast);
  },
  expect: (played) => [
    ...mailedInOrder(played, /: requests are failing: i-/, LAST),
    ...tested(played),
    ...misread(typed, {
      status: /Degraded.*\nnow +(evicting|replacing) i-.*\nyou +nothing to do/s,
    }),
  ],
};

const { standby: _, countsCopies: __, ...lossInPlace } = quorumLoss;

const pagedLoss: Scenario = {
  ...lossInPlace,
  name: 'paged-loss',
  title: 'Two of three members hang, and an operator decides',
  story:
    'Two of three members hang, and the fleets file requires a manual decision. A page says so and gives the command. The ' +
    'operator investigates and runs it, and the cluster is rebuilt.',
  restraint: 'tell',
  // The operator's commands can take longer than the default wait.
  fleetFields: LONG_LAST_COPY_WAIT,
  logsOut: true,
  isOver,
  strike: async (stage, cast) => {
    askWhenPaged(
      stage,
      cast,
      async () => await type('failover', '--reason', 'the message says so', '--yes', '--no-wait'),
    );
    return await at(all(cast.victims, (id) => stage.faults.hang(id)));
  },
  expect: (played) => [
    ...mailedInOrder(
      played,
      /: requests are failing/,
      /needs you: quorum lost/,
      /rebuilding the cluster/,
      /needs you: .*sessions were lost/,
      LAST,
    ),
    ...tested(played),
    ...misread(typed, {
      status: /QuorumLost.*\nnow +waiting for your decision.*\n +npx --no-install quorate failover /s,
      explain: /\n +npx --no-install quorate failover .*--dry-run/s,
      'failover --dry-run': /would be accepted/,
    }),
  ],
};

const HELD = /^held still: /m;
/**
 * The poll interval is short, because the poll determines the recorded time of the fault. If that time is late, a kill
 * after the full tolerance appears to be too early.
 */
const HELD_POLL_MS = 5;

/** @returns when the host paused the member, in ms since the epoch */
const untilHeld = async ({ region }: Stage): Promise<number> => {
  for (;;) {
    if (region.ssm.all().some(({ stdout }) => HELD.test(stdout))) return Date.now();
    await sleep(HELD_POLL_MS);
  }
};

const HUNG_MS = 60_000;
/**
 * Pauses a member with the SSM document that `quorate rehearse` uses. No caller remains to resume the member, so the
 * host must do that itself.
 */
const pauseMember = async (stage: Stage, { instanceId }: FleetMember, forMs: number): Promise<number> => {
  const [DocumentName = ''] = documentsOf(stage, 'hang-member');
  const order = {
    DocumentName,
    InstanceIds: [instanceId],
    Parameters: {
      InstanceId: [instanceId],
      NotAfter: [`${Date.now() + 30_000}`],
      Seconds: [`${forMs / 1_000}`],
      Service: ['api-server.service'],
      Port: [`${PLAN.memberPort}`],
    },
  };
  await stage.region.clients.ssm.send(new SendCommandCommand(order));
  const heldAtMs = await untilHeld(stage);
  const units = 'ls /run/init/transient';
  const { stdout } = await stage.hypervisor.exec(instanceId, units, AbortSignal.timeout(10_000));
  if (!stdout.includes('quorate-rehearsal-')) throw new Error('systemd does not let it go on');
  return heldAtMs;
};

const pagedShadow: Scenario = {
  ...hang,
  name: 'paged-shadow',
  title: 'A member hangs for a minute in shadow mode',
  story:
    'A host suspends its member for a minute, as in a rehearsal. In shadow mode, Quorate decides but takes no action. Operators are ' +
    'notified once of the member that it would have evicted, paged when the member still hangs 20 s later, and notified when it ' +
    'recovers.',
  restraint: 'shadow',
  mustSpare: true,
  // The host itself resumes the member.
  passes: { afterMs: HUNG_MS, end: async () => await Promise.resolve() },
  isOver,
  strike: async (stage, cast) => {
    askWhenPaged(stage, cast);
    return await pauseMember(stage, cast.victim, HUNG_MS);
  },
  expect: (played) => [
    ...mailedInOrder(
      played,
      /: requests are failing: i-/,
      /would evict i-.*shadow/,
      /needs you: requests are failing: i-/,
      LAST,
    ),
    ...tested(played),
    ...misread(typed, {
      status:
        /mode shadow\n.*\nnow +only monitoring \(shadow mode\).*would\s+evict.*\n +npx --no-install quorate plan /s,
    }),
  ],
};

/**
 * Sets the tag that allows rehearsals (`quorate:rehearsal`) on the group and on each instance, including future ones.
 */
const tagForRehearsal = async ({ region }: Stage): Promise<void> => {
  const Tags = [
    {
      ResourceId: GROUP,
      ResourceType: 'auto-scaling-group',
      Key: 'quorate:rehearsal',
      Value: 'yes',
      PropagateAtLaunch: true,
    },
  ];
  await region.clients.autoScaling.send(new CreateOrUpdateTagsCommand({ Tags }));
};

/**
 * Slows the boot so that Quorate can measure it. Quorate times only a boot that it has seen in progress, and the lab's
 * hosts would otherwise boot between two inventory reads.
 */
const BOOT_DELAY_MS = 10_000;

const rehearsal: Scenario = {
  ...hang,
  arrange: async ({ region }) =>
    await changeUserData(region.clients, GROUP, {
      CLUSTER_NAME: CLUSTER,
      DISCOVER_GROUP: GROUP,
      BOOT_DELAY_MS: String(BOOT_DELAY_MS),
    }),
  name: 'rehearsal',
  title: 'An operator rehearses a hung member',
  story:
    'A staging fleet has the rehearsal tag. `quorate rehearse` suspends one member, follows the remediation and reports the user impact ' +
    'in seconds. The same command is refused before the fleet is tagged.',
  isOver: () => isAsked,
  strike: async (stage, { victim }) => {
    const command = ['rehearse', 'hung-member', victim.instanceId, '--yes'];
    typed.push(await type(...command));
    await tagForRehearsal(stage);
    soon(async () => {
      typed.push(await typeAndWait(stage.extraBootMs, command));
      typed.push(await type('history'), await type('report', '--format', 'markdown'));
      isAsked = true;
    });
    return await untilHeld(stage);
  },
  expect: ({ stage }) => {
    const [refused, rehearsed, history, report] = typed;
    const labels = [stage.region.mails[0]?.subject, history?.stdout, report?.stdout];
    return [
      ...(labels.every((text = '') => text.includes('rehearsal'))
        ? []
        : ['the message, the history or the report does not say that it was a rehearsal']),
      ...(rehearsed?.stdout.match(/^(SSM|deregistration|new instance).* s +\d.* s$/gm)?.length === 3
        ? []
        : ['the command did not measure SSM, the deregistration and the boot']),
      ...(/^nothing was begun: .* does not carry the tag/.test(refused?.stderr ?? '')
        ? []
        : ['a fleet without the tag was not refused']),
      ...(/^passed: requests were affected for \d+ s\. /.test(rehearsed?.stdout ?? '')
        ? []
        : ['the command did not say what users felt']),
    ];
  },
};

export const PAGED: readonly Scenario[] = [pagedEviction, pagedLoss, pagedShadow, rehearsal];
