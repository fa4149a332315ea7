/**
 * Chooses the target for a request: first the rule, then the target group by weight or cookie, then the target by round
 * robin. Pure except for the round-robin state.
 */
import { BlockList } from 'node:net';
import type { BalancerSpec, BalancerTarget, RuleSpec, TargetGroupSpec } from '../../run/interfaces.ts';
import { activeTargets, type Checks, targetKey } from './health.ts';

/** What a stickiness cookie binds a client to. */
export interface Affinity {
  readonly groupArn: string;
  readonly instanceId: string;
  readonly untilMs: number;
}

export interface Route {
  readonly group: TargetGroupSpec;
  readonly target: BalancerTarget;
}

export interface Incoming {
  /** The listener port on which the request arrived; 80 when absent. */
  readonly port?: number;
  /** The client's address. */
  readonly source?: string | undefined;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** The binding from the request's stickiness cookie; `null` if the cookie is missing, invalid or expired. */
  readonly affinity: Affinity | null;
}

/** Header names and values match without regard to case; `*` and `?` are wildcards (ALB guide, "HTTP header conditions"). */
export const headerMatches = (rule: RuleSpec, headers: Incoming['headers']): boolean => {
  if (rule.header === null) return true;
  const found = headers[rule.header.name.toLowerCase()];
  if (found === undefined) return false;
  const pattern = rule.header.value
    .replaceAll(/[.+^${}()|[\]\\]/g, String.raw`\$&`)
    .replaceAll('*', '.*')
    .replaceAll('?', '.');
  const whole = new RegExp(`^${pattern}$`, 'is');
  return [found].flat().some((value) => whole.test(value));
};

const sourceMatches = ({ sources }: RuleSpec, source = ''): boolean => {
  if (sources === undefined) return true;
  const blocks = new BlockList();
  for (const [address = '', bits] of sources.map((each) => each.split('/'))) blocks.addSubnet(address, Number(bits));
  return blocks.check(source.replace('::ffff:', ''));
};

/** A port that no rule names counts as the users' port, because tests listen on any free port. */
export const matchingRule = (
  { rules }: BalancerSpec,
  { headers, port, source }: Pick<Incoming, 'headers' | 'port' | 'source'>,
): RuleSpec | null => {
  const own = rules.filter((rule) => rule.port !== undefined && rule.port === port);
  return (
    (own.length > 0 ? own : rules.filter((rule) => rule.port === undefined))
      .toSorted((a, b) => (a.priority ?? Infinity) - (b.priority ?? Infinity))
      .filter((rule) => sourceMatches(rule, source))
      .filter((rule) => (rule.otherHeaders ?? []).every((header) => headerMatches({ ...rule, header }, headers)))
      .find((rule) => headerMatches(rule, headers)) ?? null
  );
};

/**
 * The healthy targets, or all targets if none is healthy, because load balancers fail open. Never includes draining or
 * held-back targets.
 */
const eligibleTargets = (group: TargetGroupSpec, checks: Checks): readonly BalancerTarget[] => {
  const active = activeTargets(group).filter((target) => checks[targetKey(group.arn, target)]?.isHeldBack !== true);
  const healthy = active.filter((target) => checks[targetKey(group.arn, target)]?.state === 'healthy');
  return healthy.length > 0 ? healthy : active;
};

/** Keeps the round-robin state of each group, and spreads requests evenly by each rule's weights. */
export class Router {
  readonly #turns = new Map<string, number>();
  /** Smooth weighted round robin: each group's credit, by rule and group. */
  readonly #credits = new Map<string, number>();

  /** @returns `null` when there is no target to give the request to: HTTP 503. */
  route(spec: BalancerSpec, checks: Checks, incoming: Incoming): Route | null {
    const rule = matchingRule(spec, incoming);
    if (rule === null) return null;
    const bound = this.#boundGroup(spec, rule, incoming.affinity);
    const group = bound ?? this.#groupByWeight(spec, rule);
    if (group === null) return null;
    const eligible = eligibleTargets(group, checks);
    const own = bound && eligible.find((t) => t.instanceId === incoming.affinity?.instanceId);
    const target = own ?? this.#nextTarget(group.arn, eligible);
    return target === null ? null : { group, target };
  }

  /**
   * A stickiness cookie overrides the weights, even a weight of 0, as long as the rule still lists the cookie's target
   * group.
   */
  #boundGroup(spec: BalancerSpec, rule: RuleSpec, affinity: Affinity | null): TargetGroupSpec | null {
    if (!rule.forward.some((forward) => forward.targetGroupArn === affinity?.groupArn)) return null;
    const group = spec.targetGroups.find((candidate) => candidate.arn === affinity?.groupArn);
    return group === undefined || group.stickinessMs === null ? null : group;
  }

  #groupByWeight(spec: BalancerSpec, rule: RuleSpec): TargetGroupSpec | null {
    const forwards = rule.forward.filter((forward) => forward.weight > 0);
    const total = forwards.reduce((sum, forward) => sum + forward.weight, 0);
    let best: { key: string; arn: string; credit: number } | null = null;
    for (const { targetGroupArn: arn, weight } of forwards) {
      const key = `${rule.priority} ${arn}`;
      const credit = (this.#credits.get(key) ?? 0) + weight;
      this.#credits.set(key, credit);
      if (best === null || credit > best.credit) best = { key, arn, credit };
    }
    if (best === null) return null;
    this.#credits.set(best.key, best.credit - total);
    return spec.targetGroups.find((group) => group.arn === best.arn) ?? null;
  }

  #nextTarget(groupArn: string, eligible: readonly BalancerTarget[]): BalancerTarget | null {
    const turn = this.#turns.get(groupArn) ?? 0;
    this.#turns.set(groupArn, turn + 1);
    return eligible[turn % eligible.length] ?? null;
  }
}
