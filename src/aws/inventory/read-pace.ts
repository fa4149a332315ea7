/**
 * Slows the inventory's routine reads while AWS throttles them, so that the account's request rate is left to actions.
 * All fleets of an account share that rate, and their controllers learn of each other only by being throttled.
 *
 * The SDK's adaptive retry mode does not fit. It waits inside the call, which makes the tick late, and it never goes
 * below one request in 2 s for each client, with which 20 fleets still use up the 10 load balancing calls a second.
 */
import { INVENTORY_MAX_AGE_MS } from '../../core/model/observed/inventory.ts';
import type { ThrottleCount } from '../sdk/throttling.ts';

/** The parts of the inventory that slow down independently. Without `group` there is no inventory. */
type Part = 'group' | 'balancer' | 'impairments' | 'agents';

/** Whether each part is to be read now. */
export type DueParts = Readonly<Record<Part, boolean>>;

export const ALL_PARTS: DueParts = { group: true, balancer: true, impairments: true, agents: true };
const NO_PARTS: DueParts = { group: false, balancer: false, impairments: false, agents: false };

const GROUP_ACTIONS = /^(autoscaling:Describe|ec2:DescribeInstances$)/;
/** All load balancing calls of an account share one rate, so a throttled action slows the reads too. */
const BALANCER_ACTIONS = /^(elasticloadbalancing:|ec2:DescribeNetworkInterfaces$)/;
const IMPAIRMENT_ACTIONS = /^ec2:Describe(InstanceStatus|SpotInstanceRequests)$/;
const AGENT_ACTIONS = /^ssm:DescribeInstanceInformation$/;

/**
 * The interval after the first throttled call; a suspect fleet is otherwise read every 3 s. The step is large because
 * throttling shows only once the account's burst allowance is used up (tools/bench/scripts/throttling.ts).
 */
const FIRST_INTERVAL_MS = 12_000;

interface Pace {
  readonly intervalMaxMs: number;
  /** Each turn multiplies the interval by this factor. */
  readonly recovery: number;
}

/**
 * A healthy fleet is read at the longest interval anyway, so none of its reads is ever left out. Recovery from there
 * takes about two minutes, in which the account's burst allowance refills for the actions.
 */
const OPTIONAL_PART: Pace = { intervalMaxMs: INVENTORY_MAX_AGE_MS, recovery: 0.9 };
/** No action can be planned without the group, so it only stops being read at every tick, and recovers at once. */
const REQUIRED_PART: Pace = { intervalMaxMs: 3_000, recovery: 0 };
/** An interval below this is dropped. */
const RECOVERED_MS = 2_500;

/** One part's exponential back-off. */
interface BackOff {
  /** Whether the part is due. If so, its next interval begins. */
  readonly takeTurn: (nowMs: number) => boolean;
  readonly isSlowed: () => boolean;
}

const createBackOff = (throttled: () => number, { intervalMaxMs, recovery }: Pace, random: () => number): BackOff => {
  let seen = throttled();
  let intervalMs = 0;
  // The interval counts from the last turn, so that throttled actions cannot postpone the next one indefinitely.
  let turnAtMs = -Infinity;
  // The jitter keeps fleets that were throttled together from returning together.
  let jitter = 1;
  const currentIntervalMs = (): number => {
    if (throttled() > seen) intervalMs = Math.min(intervalMaxMs, Math.max(FIRST_INTERVAL_MS, 2 * intervalMs));
    seen = throttled();
    return intervalMs;
  };
  return {
    takeTurn: (nowMs) => {
      if (nowMs - turnAtMs < currentIntervalMs() * jitter) return false;
      turnAtMs = nowMs;
      jitter = (1 + random()) / 2;
      intervalMs = intervalMs < RECOVERED_MS ? 0 : intervalMs * recovery;
      return true;
    },
    isSlowed: () => currentIntervalMs() > 0,
  };
};

interface PaceParts {
  readonly throttled: ThrottleCount;
  readonly nowMs: () => number;
  /** The fleet finds its group by target health, so it cannot do without the load balancer. */
  readonly needsBalancer: boolean;
  readonly random?: () => number;
}

export interface ReadPace {
  /** Returns the parts that a routine read may request now. */
  readonly takeTurn: () => DueParts;
  /** Returns the parts to read just before an action. A slowed part would spend the calls that the action needs. */
  readonly beforeAction: () => DueParts;
}

export const createReadPace = ({ throttled, nowMs, needsBalancer, random = Math.random }: PaceParts): ReadPace => {
  const backOff = (pace: Pace, ...actions: readonly RegExp[]): BackOff =>
    createBackOff(() => actions.reduce((sum, each) => sum + throttled(each), 0), pace, random);
  const parts: Readonly<Record<Part, BackOff>> = {
    group: backOff(REQUIRED_PART, GROUP_ACTIONS, ...(needsBalancer ? [BALANCER_ACTIONS] : [])),
    balancer: backOff(OPTIONAL_PART, BALANCER_ACTIONS),
    impairments: backOff(OPTIONAL_PART, IMPAIRMENT_ACTIONS),
    agents: backOff(OPTIONAL_PART, AGENT_ACTIONS),
  };
  const withGroup = (isDue: (part: BackOff) => boolean): DueParts => ({
    group: true,
    balancer: isDue(parts.balancer),
    impairments: isDue(parts.impairments),
    agents: isDue(parts.agents),
  });
  return {
    takeTurn: () => (parts.group.takeTurn(nowMs()) ? withGroup((part) => part.takeTurn(nowMs())) : NO_PARTS),
    beforeAction: () => withGroup((part) => !part.isSlowed()),
  };
};
