/** The options of the lab's AWS region, and what it offers to scenarios. */
import type { Balancer, Hypervisor, RuleSpec, SecurityRules, WebAclSpec } from '../run/interfaces.ts';
import type { Activities } from './autoscaling/activities.ts';
import type { AutoScaling } from './autoscaling/auto-scaling.ts';
import type { Template } from './cloudformation/intrinsics.ts';
import type { Deployment, DeployOptions } from './cloudformation/template.ts';
import type { Alarms } from './cloudwatch/alarms.ts';
import type { Capacity } from './ec2/capacity.ts';
import type { DetectionDelays, Ec2Status } from './ec2/ec2-status.ts';
import type { Instances } from './ec2/instances.ts';
import type { InterruptSpot } from './ec2/spot.ts';
import type { Targets } from './elb/targets.ts';
import type { OneOffs } from './eventbridge/one-off.ts';
import type { Schedules } from './eventbridge/schedule.ts';
import type { Mail } from './eventbridge/state-machines.ts';
import type { Posted, Webhooks } from './eventbridge/webhooks.ts';
import type { Clients } from './gateway/clients.ts';
import type { Dispatch } from './gateway/dispatch.ts';
import type { Faults } from './gateway/faults.ts';
import type { Listen } from './gateway/gateway.ts';
import type { Journal } from './gateway/journal.ts';
import type { startMoto } from './gateway/moto.ts';
import type { PermissionUsage } from './iam/permissions.ts';
import type { Lambda } from './lambda/lambda.ts';
import type { Pace } from './pace.ts';
import type { Ssm } from './ssm/ssm.ts';
import type { Agent } from './ssm/ssm-document.ts';

export interface RegionOptions {
  /**
   * If `true`, `PutEvents` responds before its events are delivered, as on AWS. Otherwise the call waits for delivery,
   * so that tests can assert immediately.
   */
  readonly deliversLater?: boolean;
  readonly hypervisor: Hypervisor;
  readonly balancer: Balancer;
  /** The `DNSName` of a load balancer that a template creates. */
  readonly balancerName?: string;
  /** Applies security group rules to the network. If absent, security groups filter no traffic. */
  readonly enforce?: (doors: SecurityRules) => Promise<void>;
  /** A Python interpreter that has moto installed. */
  readonly python: string;
  /** Overrides how moto is started. By default a new moto process starts, which takes 2 s of CPU time. */
  readonly startMoto?: typeof startMoto;
  /** The folder for the journal, moto's log, and one log per function. */
  readonly logFolder: string;
  /** The address that the gateway listens on. The default is the endpoint in the lab's address plan, `PLAN`. */
  readonly listen?: Listen;
  /** How long an instance stays `pending`. */
  readonly pendingMs?: number;
  /** How often the Auto Scaling loop runs. */
  readonly scalingEveryMs?: number;
  readonly ssmDelayMs?: { readonly dispatch: number; readonly report: number };
  /** How long after `SendCommand` the `GetCommandInvocation` call still reports that the invocation does not exist. */
  readonly ssmUnknownMs?: number;
  /**
   * The delay before the first invocation of each schedule whose period is at most one hour. If `null`, the first
   * invocation comes at a random time within the first period.
   */
  readonly firstTickInMs?: number | null;
  readonly scheduleJitterMs?: number;
  /** How soon EC2 and Auto Scaling notice that an instance is unhealthy. */
  readonly patience?: Partial<DetectionDelays>;
  /**
   * Overrides the delays with which EC2 and Auto Scaling react to changes and remove terminated instances. The defaults
   * are AWS's timings.
   */
  readonly pace?: Partial<Pace>;
  /** The account's quota *Concurrent executions*, 1,000 when absent; a new account may have 10. */
  readonly concurrencyMax?: number;
  /** If `false`, AWS's request rates do not apply. That suits tests in which time runs faster than on AWS. */
  readonly limitsRates?: boolean;
  /** The account refuses to create a role without the permissions boundary `BOUNDARY`, which its operators have. */
  readonly requiresBoundary?: boolean;
  /** If `false`, the functions of CloudFormation stacks run in the caller's own network namespace. */
  readonly usesNamespaces?: boolean;
  /**
   * The source of randomness for the timing of schedules and for probabilistic faults. The default is `Math.random`.
   */
  readonly random?: () => number;
}

export interface Region {
  readonly endpoint: string;
  /**
   * SDK clients for the lab's own calls. Injected faults do not apply to these calls, and the journal lists their
   * caller as `lab`.
   */
  readonly clients: Clients;
  /** `serve` adds or replaces the handlers of calls. */
  readonly dispatch: Pick<Dispatch, 'serve' | 'answer'>;
  readonly journal: Journal;
  readonly faults: Faults;
  readonly instances: Instances;
  /** The problems that EC2 reports for instances. */
  readonly ec2Status: Ec2Status;
  readonly interruptSpot: InterruptSpot;
  /** EC2's capacity for launches. */
  readonly capacity: Capacity;
  readonly targets: Targets;
  /** Puts AWS WAF in front of the load balancer; `null` removes it. */
  readonly setWebAcl: (webAcl: WebAclSpec | null) => void;
  /** The listener's rules, as configured in the balancer. */
  rules: () => readonly RuleSpec[];
  /** The ARNs of the target groups that get user traffic, without those that only a header rule forwards to. */
  usersGo: () => readonly string[];
  readonly scaling: AutoScaling;
  readonly activities: Activities;
  readonly ssm: Ssm;
  readonly lambda: Lambda;
  readonly schedules: Schedules;
  /** The due time of each one-off schedule that a function has created. */
  readonly oneOffs: OneOffs['due'];
  readonly alarms: Alarms;
  /** The permissions that the template's roles grant, and those that were used. */
  readonly rights: Pick<PermissionUsage, 'granted' | 'used'>;
  /** The HTTP requests of EventBridge to API destinations, oldest first. Only `receivers` really get theirs. */
  readonly posted: readonly Posted[];
  readonly secrets: Webhooks['secrets'];
  readonly receivers: Webhooks['receivers'];
  /** The emails that operators would receive, oldest first. The lab only records them. */
  readonly mails: readonly Mail[];
  setAgent: (agent: Agent) => void;
  deployTemplate: (template: Template, options: DeployOptions) => Promise<Deployment>;
  stop: () => Promise<void>;
}
