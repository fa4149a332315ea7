/** Makes a prober send the verification rule's token with its verification request. */
import type { Prober } from '../../controller/ports.ts';
import type { TokenRequest } from '../../prober/protocol.ts';
import { readingOf } from '../sdk/call.ts';
import { type RoutingParts, readRules } from './routing.ts';
import { tokenOf } from './rule-guards.ts';

export const withToken = (observer: Prober, { fleet, clients }: RoutingParts): Prober => {
  const { routing } = fleet;
  if (routing?.kind !== 'application') return observer;
  return {
    ...observer,
    preview: async (request, signal) => {
      const rules = await readingOf(readRules({ fleet, clients, routing }, signal));
      // If the rule's token cannot be read, send no verification request. Without the token it would miss the rule, and
      // the old group would answer it.
      if (!rules.ok) return { observer: observer.name, answer: 'silent', detail: rules.error, isUnsent: true };
      const token = tokenOf(rules.value.previews[0]);
      const tokenRequest: TokenRequest = token === undefined ? request : { ...request, token };
      return await observer.preview(tokenRequest, signal);
    },
  };
};
