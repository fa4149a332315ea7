/**
 * The ingress rules that admit the probers. The template, doctor, `init`'s preview and its Terraform snippet share this
 * list.
 */
import type { Fleet } from '../config/fleet.ts';
import { portsFrom } from '../config/member-port.ts';
import { SELF_TEST_PORTS } from '../config/self-test-ports.ts';

export interface PortRange {
  readonly fromPort: number;
  readonly toPort: number;
}

export interface IngressRule extends PortRange {
  /** The security group that gets the rule. */
  readonly group: string;
}

const LAST_PORT = 65_535;

/** The port ranges of each instance that the probers connect to. */
export const probedPorts = ({ member, application, memory }: Fleet): readonly PortRange[] => [
  { fromPort: member.port, toPort: Math.min(Math.max(...portsFrom(member.port)), LAST_PORT) },
  ...[application, memory].flatMap((each) => (each === null ? [] : single(each.port))),
];

const single = (port: number): PortRange => ({ fromPort: port, toPort: port });

const rulesOf = (fleet: Fleet): readonly IngressRule[] => {
  if (fleet.ingress === undefined) return [];
  const { nodes, balancer } = fleet.ingress;
  return [
    ...probedPorts(fleet).map((range) => ({ group: nodes, ...range })),
    ...(balancer === undefined ? [] : balancerPorts(fleet).map((port) => ({ group: balancer, ...single(port) }))),
  ];
};

/**
 * The load balancer ports that the probers must reach. The verification request needs the listener's port. The probers'
 * network self-test needs one of `SELF_TEST_PORTS`, so those are added unless the listener already uses one.
 */
const balancerPorts = ({ routing }: Fleet): readonly number[] => {
  const listener = routing?.kind === 'application' ? [routing.port] : [];
  return listener.some((port) => SELF_TEST_PORTS.includes(port)) ? listener : [...listener, ...SELF_TEST_PORTS];
};

/** Each rule is listed once, because EC2 refuses a duplicate and fleets may share a group. */
export const ingressRules = (fleets: readonly Fleet[]): readonly IngressRule[] => [
  ...new Map(fleets.flatMap(rulesOf).map((rule) => [describeRule(rule), rule])).values(),
];

/** In the notation of the AWS CLI. */
export const describeRange = ({ fromPort, toPort }: PortRange): string =>
  fromPort === toPort ? `${fromPort}` : `${fromPort}-${toPort}`;

export const describeRule = (rule: IngressRule): string => `${rule.group} TCP ${describeRange(rule)}`;
