/** Faults that a scenario injects into API calls. The lab's own calls are never affected. */
import { AwsError } from './aws-error.ts';
import type { Call, Reply } from './wire.ts';

export type FaultKind =
  /** The call is not performed, and fails with the service's throttling error. */
  | 'throttle'
  /** The call is not performed, and fails with an internal error (5xx). */
  | 'error'
  /** The call is performed after a delay of `delayMs`. */
  | 'delay'
  /** The call is performed, but the connection is closed without a response. */
  | 'lost-reply'
  /** A read call gets the previous response to the same request, if that response is at most `staleForMs` old. */
  | 'stale';

export interface FaultRule {
  readonly kind: FaultKind;
  readonly service?: string;
  readonly action?: string;
  /** Limits the rule to one caller, named as in the journal. */
  readonly who?: string;
  /** Limits the rule to calls whose parameters, serialized as JSON, match this pattern. */
  readonly about?: RegExp;
  /** How many calls the rule affects; all when absent. */
  readonly count?: number;
  /** The probability that a matching call is affected, from 0 to 1. The default is 1. */
  readonly probability?: number;
  readonly delayMs?: number;
  readonly staleForMs?: number;
  /**
   * Runs each time the rule affects a call, before the call continues. A scenario uses this to make something happen at
   * that exact moment.
   */
  readonly onHit?: () => void;
}

export interface Faults {
  /** @returns a function that removes the rule. */
  add: (rule: FaultRule) => () => void;
  clear: () => void;
  /** Returns the first rule that applies to the call, and decrements that rule's remaining `count`. */
  pick: (call: Call, who: string) => FaultRule | null;
}

export const createFaults = (random: () => number): Faults => {
  const rules = new Map<FaultRule, number>();
  const hits = (rule: FaultRule, call: Call, who: string): boolean =>
    (rule.service ?? call.service) === call.service &&
    (rule.action ?? call.action) === call.action &&
    (rule.who ?? who) === who &&
    (rule.about === undefined || rule.about.test(JSON.stringify(call.parameters))) &&
    (rule.kind !== 'stale' || isRead(call)) &&
    random() < (rule.probability ?? 1);
  return {
    add: (rule) => {
      const mine = { ...rule };
      rules.set(mine, rule.count ?? Number.POSITIVE_INFINITY);
      return () => void rules.delete(mine);
    },
    clear: () => rules.clear(),
    pick: (call, who) => {
      for (const [rule, left] of rules) {
        if (!hits(rule, call, who)) continue;
        if (left <= 1) rules.delete(rule);
        else rules.set(rule, left - 1);
        rule.onHit?.();
        return rule;
      }
      return null;
    },
  };
};

/**
 * Whether the call is a read that can return stale data. DynamoDB is excluded, because its strongly consistent reads
 * are never stale.
 */
export const isRead = (call: Call): boolean => call.service !== 'dynamodb' && /^(Describe|Get|List)/.test(call.action);

/** Returns the throttling error of the call's service. */
export const throttled = (call: Call): AwsError => {
  if (call.service === 'ec2') {
    return new AwsError('RequestLimitExceeded', 'Request limit exceeded.', 503);
  }
  if (call.service === 'lambda') {
    return new AwsError('TooManyRequestsException', 'Rate Exceeded.', 429);
  }
  if (call.protocol === 'query') return new AwsError('Throttling', 'Rate exceeded');
  return new AwsError('ThrottlingException', 'Rate exceeded');
};

export const internalError = (call: Call): AwsError => {
  const code = { ec2: 'InternalError', query: 'InternalFailure' }[call.protocol as string];
  return new AwsError(code ?? 'InternalServerError', 'An internal error has occurred.', 500);
};

/** Caches the last response of each read, to serve stale reads. */
export const createStaleReads = (): {
  remember(call: Call, answer: Reply): void;
  recall(call: Call, staleForMs: number): Reply | null;
} => {
  const answers = new Map<string, { answer: Reply; atMs: number }>();
  const keyOf = (call: Call): string => `${call.service} ${call.action} ${call.request.body.toString()}`;
  return {
    remember: (call, answer) => {
      if (isRead(call) && answer.status === 200) {
        answers.set(keyOf(call), { answer, atMs: Date.now() });
      }
    },
    recall: (call, staleForMs) => {
      const known = answers.get(keyOf(call));
      return known && Date.now() - known.atMs <= staleForMs ? known.answer : null;
    },
  };
};
