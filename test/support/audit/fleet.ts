/** Audit facts of a correctly configured fleet. Tests change one setting at a time. */

import type { HealthyPercentages } from '../../../src/aws/inventory/refresh-batch.ts';
import { DEFAULT_POLICY } from '../../../src/core/policy.ts';
import type { AuditFacts, HostFacts } from '../../../src/doctor/audit/facts.ts';
import { readHostText } from '../../../src/doctor/audit/host-text.ts';
import { BLUE, FLEET, IDS } from '../aws/wire-fleet.ts';

/** The output of infra/host/read-member.sh on a correctly configured host. */
export const GOOD_HOST = `refuses=yes
owner=unit
Restart=always
boot=enabled
monit=no
WatchdogSec=no
TimeoutStopUSec=1min 30s
memory=8000000k
java=17.0.15
MaxHeapSize=2g
MaxMetaspaceSize=256m
ExitOnOutOfMemoryError=yes
configuration=member
hazelcast.max.no.heartbeat.seconds=60
hazelcast.shutdownhook.policy=GRACEFUL
rest=true
zones=ZONE_AWARE
size-limits=read
map=sessions 1 0 PutIfAbsentMergePolicy
done`;

/** The same host, if a boot script has started the JVM. */
export const HOST_WITHOUT_UNIT = GOOD_HOST.replace('owner=unit', 'owner=process').replace(
  /^(Restart|boot|TimeoutStopUSec)=.*\n/gm,
  '',
);

export const hostsWith = (change: (text: string) => string): readonly HostFacts[] =>
  IDS.map((id) => readHostText(id, change(GOOD_HOST)));

const known = <T>(value: T) => ({ ok: true, value }) as const;

export const GROUP = {
  instances: IDS.map((instanceId, index) => ({
    instanceId,
    zone: `eu-central-1${'abc'[index]}`,
    lifecycle: 'InService',
    isProtected: false,
  })),
  tag: FLEET.name,
  desired: 3,
  min: 3,
  max: 3,
  protectsNew: false,
  healthyPercentages: null as HealthyPercentages | null,
  checkTypes: ['EC2', 'ELB'],
  graceS: 300,
  suspended: [] as readonly string[],
};

export const TARGETS = {
  arn: BLUE,
  name: 'api',
  // The slowest health check that is no finding.
  check: { intervalS: 10, timeoutS: 5, failures: 3, successes: 2 },
  path: '/health',
  deregistrationS: 60,
  healthyCount: 1,
  healthyPercent: 0,
};

export const CONTROLLER = { isDeployed: true, idleFor: null, isMute: false, bootsS: [90, 95, 92] };

export const GOOD_FACTS: AuditFacts = {
  fleet: {
    ...FLEET,
    member: { ...FLEET.member, canary: 'quorate-canary' },
    policy: { ...DEFAULT_POLICY, mode: 'act', restart: true },
  },
  region: 'eu-central-1',
  group: known(GROUP),
  tags: known([]),
  hooks: known([]),
  pooled: known(0),
  schedule: known([]),
  targetGroups: known([TARGETS]),
  agents: known(IDS),
  hosts: known(hostsWith((text) => text)),
  controller: known(CONTROLLER),
};

/** Variants of the correct facts, each with some settings changed. */
export const goodFactsWith = {
  group: (changes: Partial<typeof GROUP>): Partial<AuditFacts> => ({
    group: known({ ...GROUP, ...changes }),
  }),
  targets: (changes: Partial<typeof TARGETS>): Partial<AuditFacts> => ({
    targetGroups: known([{ ...TARGETS, ...changes }]),
  }),
  hosts: (from: string | RegExp, to: string): Partial<AuditFacts> => ({
    hosts: known(hostsWith((text) => text.replace(from, to))),
  }),
  controller: (changes: Partial<Record<keyof typeof CONTROLLER, unknown>>): Partial<AuditFacts> => ({
    controller: known({ ...CONTROLLER, ...changes } as never),
  }),
  known,
};
