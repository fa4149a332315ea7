/** The options of the lab's AWS region, and what it offers to scenarios. */
import type { Balancer, Doors, Hypervisor, RuleSpec, WebAclSpec } from '../run/interfaces.ts';
import type { Activities } from './autoscaling/activities.ts';
import type { AutoScaling } from './autoscaling/auto-scaling.ts';
import type { Template } from './cloudformation/intrinsics.ts';
import type { Deployment, DeployOptions } from './cloudformation/template.ts';
import type { Alarms } from './cloudwatch/alarms.ts';
import type { Capacity } from './ec2/capacity.ts';
import type { Ec2Status, Patience } from './ec2/ec2-status.ts';
import type { Instances } from './ec2/instances.ts';
import type { InterruptSpot } from './ec2/spot.ts';
import type { Targets } from './elb/targets.ts';
import type { OneOffs } from './eventbridge/one-off.ts';
import type { Schedules } from './eventbridge/schedule.ts';
import type { Mail } from './eventbridge/state-machines.ts';
import type { Posted } from './eventbridge/webhooks.ts';
import type { Clients } from './gateway/clients.ts';
import type { Faults } from './gateway/faults.ts';
import type { Listen } from './gateway/gateway.ts';
import type { Journal } from './gateway/journal.ts';
import type { startMoto } from './gateway/moto.ts';
import type { Rights } from './iam/permissions.ts';
import type { Lambda } from './lambda/lambda.ts';
import type { Pace } from './pace.ts';
import type { Ssm } from './ssm/ssm.ts';
import type { Agent } from './ssm/ssm-document.ts';

export interface RegionOptions {
  /** PutEvents answers before its events are delivered, as on AWS. Otherwise it waits, so that tests can look at once. */
  readonly deliversLater?: boolean;
  readonly hypervisor: Hypervisor;
  readonly balancer: Balancer;
  /** Has security groups filter; absent: they do not. */
  readonly enforce?: (doors: Doors) => Promise<void>;
  /** A Python with moto installed. */
  readonly python: string;
  /** Absent: moto is started from nothing, which takes 2 s of the processor. */
  readonly startMoto?: typeof startMoto;
  /** Journal, moto's log and a log per function go there. */
  readonly logFolder: string;
  /** Default: the address plan's endpoint. */
  readonly listen?: Listen;
  /** How long an instance stays `pending`. */
  readonly pendingMs?: number;
  /** How often the Auto Scaling loop looks. */
  readonly scalingEveryMs?: number;
  readonly ssmDelayMs?: { readonly dispatch: number; readonly report: number };
  /** How long a new command's invocation does not exist for readers yet. */
  readonly ssmUnknownMs?: number;
  /** The first tick of every schedule; `null` leaves it to the schedule. */
  readonly firstTickInMs?: number | null;
  readonly scheduleJitterMs?: number;
  /** How soon EC2 and Auto Scaling notice that an instance is sick. */
  readonly patience?: Partial<Patience>;
  /** How soon EC2 and Auto Scaling act and forget; AWS's pace where nothing else is said. */
  readonly pace?: Partial<Pace>;
  /** The account's quota *Concurrent executions*, 1,000 when absent; a new account may have 10. */
  readonly concurrencyMax?: number;
  /** `false`: functions of CloudFormation's stacks run in the caller's own namespace. */
  readonly usesNamespaces?: boolean;
  /** Of the schedules' seconds and of faults with a probability; default `Math.random`. */
  readonly random?: () => number;
}

export interface Region {
  readonly endpoint: string;
  /** The lab's own clients: no faults, `lab` in the journal. */
  readonly clients: Clients;
  readonly journal: Journal;
  readonly faults: Faults;
  readonly instances: Instances;
  /** What EC2 has against instances. */
  readonly ec2Status: Ec2Status;
  readonly interruptSpot: InterruptSpot;
  /** Room for launches. */
  readonly capacity: Capacity;
  readonly targets: Targets;
  /** Puts AWS WAF in front of the load balancer; `null` removes it. */
  readonly setWebAcl: (webAcl: WebAclSpec | null) => void;
  /** Of the listener, as the balancer has them. */
  rules: () => readonly RuleSpec[];
  /** ARNs of the target groups that users are sent to, those that only a header leads to left out. */
  usersGo: () => readonly string[];
  readonly scaling: AutoScaling;
  readonly activities: Activities;
  readonly ssm: Ssm;
  readonly lambda: Lambda;
  readonly schedules: Schedules;
  /** One-off schedules that functions have made: when each is due. */
  readonly oneOffs: OneOffs['due'];
  readonly alarms: Alarms;
  /** What the template's roles allow, and what of it was made use of. */
  readonly rights: Pick<Rights, 'granted' | 'used'>;
  /** What EventBridge would post to the web, oldest first; nothing leaves the lab. */
  readonly posted: readonly Posted[];
  /** What people are mailed, oldest first; nothing leaves the lab. */
  readonly mails: readonly Mail[];
  setAgent: (agent: Agent) => void;
  deployTemplate: (template: Template, options: DeployOptions) => Promise<Deployment>;
  stop: () => Promise<void>;
}
