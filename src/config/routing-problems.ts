/** Consistency checks for a fleet's routing. */
import { isNetworkListener } from './balancer-arn.ts';
import { formatDuration } from './duration.ts';
import { field } from './field.ts';
import type { FleetEntry } from './fleets-schema.ts';
import type { RoutingEntry } from './routing-field.ts';

/** One rule: whether it is broken, its field, and the message. */
export type ValidationRule = readonly [isBroken: boolean, field: readonly string[], message: string];

/**
 * The smallest `policy.drain` that is allowed with Route 53 routing. After a switch, the old group still receives
 * requests for this long: Route 53 updates its servers within 60 s, and clients then cache the old answer for the
 * record's TTL, which is 60 s for an alias.
 */
const RECORD_DRAIN_MS = 120_000;

export const routingRules = ({ routing, policy }: FleetEntry): readonly ValidationRule[] => {
  if (routing === undefined) return [];
  const named = KINDS.filter((kind) => routing[kind] !== undefined);
  const drainMs = Number(field(policy, 'drain') ?? 0);
  return [
    [
      named.length !== 1,
      ['routing'],
      `found ${named.length === 0 ? 'none' : named.join(' and ')} of ${KINDS.join(', ')}; required: one of them`,
    ],
    ...(['protocol', 'port', 'userPools', 'verify'] as const).map(
      (name): ValidationRule => [
        named.length === 1 && !isApplication(routing) && routing[name] !== undefined,
        ['routing', name],
        'found without an Application Load Balancer; allowed: nothing, because no other routing uses it',
      ],
    ),
    [
      routing.record !== undefined && drainMs < RECORD_DRAIN_MS,
      ['routing', 'record'],
      `found policy.drain ${drainMs === 0 ? 'left as it is' : formatDuration(drainMs)}; required: at least ${formatDuration(RECORD_DRAIN_MS)}, because users' resolvers go on giving the old address for so long`,
    ],
  ];
};

const KINDS = ['listener', 'rule', 'classic', 'record'] as const;

const isApplication = ({ listener, rule }: RoutingEntry): boolean =>
  rule !== undefined || (listener !== undefined && !isNetworkListener(listener));
