/**
 * The ingress rules that admit the probers. The template, `init`'s preview and its Terraform snippet share this list.
 */
import type { Fleet } from '../config/fleet.ts';
import { SELF_TEST_PORTS } from '../config/self-test-ports.ts';

export interface IngressRule {
  /** The security group that gets the rule. */
  readonly group: string;
  readonly fromPort: number;
  readonly toPort: number;
}

/**
 * How many ports after `member.port` are also opened, because the probers try them too. A restarted Hazelcast member
 * binds the next port if its usual one is still in use.
 */
const SPARE_MEMBER_PORTS = 7;
const LAST_PORT = 65_535;

const rulesOf = (fleet: Fleet): readonly IngressRule[] => {
  const { ingress, member, application, memory } = fleet;
  if (ingress === undefined) return [];
  const { nodes, balancer } = ingress;
  const single = (group: string, port: number) => ({ group, fromPort: port, toPort: port });
  const lastMemberPort = Math.min(member.port + SPARE_MEMBER_PORTS, LAST_PORT);
  return [
    { group: nodes, fromPort: member.port, toPort: lastMemberPort },
    ...[application, memory].flatMap((each) => (each === null ? [] : single(nodes, each.port))),
    ...(balancer === undefined ? [] : balancerPorts(fleet).map((port) => single(balancer, port))),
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

export const describeRule = ({ group, fromPort, toPort }: IngressRule): string =>
  `${group} TCP ${fromPort === toPort ? fromPort : `${fromPort}-${toPort}`}`;
