/**
 * Counts the requests that AWS throttles. A caller cannot count them from its errors, because the SDK's retry hides a
 * throttled first attempt.
 */
import { failureOf, isThrottled } from './failure.ts';

/** How many requests of the matching actions were throttled so far. Actions are spelled as in IAM. */
export type ThrottleCount = (actions: RegExp) => number;

type Middleware = <Input, Output>(
  next: (input: Input) => Promise<Output>,
  context: { readonly commandName?: string },
) => (input: Input) => Promise<Output>;

interface ThrottleCounter {
  /** @param service the service's prefix in IAM */
  readonly middlewareFor: (service: string) => Middleware;
  readonly count: ThrottleCount;
}

/** The middleware's position: inside the SDK's retry loop, where it sees every attempt. */
export const EACH_ATTEMPT = { step: 'finalizeRequest', priority: 'low' } as const;

export const createThrottleCounter = (): ThrottleCounter => {
  const counts = new Map<string, number>();
  return {
    middlewareFor:
      (service) =>
      (next, { commandName = '' }) =>
      async (input) => {
        try {
          return await next(input);
        } catch (error) {
          const action = `${service}:${commandName.replace(/Command$/, '')}`;
          if (isThrottled(failureOf(error))) counts.set(action, (counts.get(action) ?? 0) + 1);
          throw error;
        }
      },
    count: (actions) => [...counts].reduce((sum, [action, count]) => sum + (actions.test(action) ? count : 0), 0),
  };
};
