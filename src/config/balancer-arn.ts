/** Determines from the ARN of a listener or rule whether its load balancer can route traffic to another group. */

const ARN = 'arn:aws:elasticloadbalancing:[a-z0-9-]+:[0-9]{12}:';
/**
 * The pattern of a load balancer's name: only letters, digits and dashes, as AWS requires. The ARN is used in IAM
 * policies, where a `*` would grant access to other resources.
 */
const NAME = '[A-Za-z0-9-]+';
const LISTENER = new RegExp(`^${ARN}listener/(app|net)/${NAME}/[0-9a-f]+/[0-9a-f]+$`);
const RULE = new RegExp(`^${ARN}listener-rule/app/${NAME}/[0-9a-f]+/[0-9a-f]+/[0-9a-f]+$`);

export const BALANCER_ARNS = {
  listener: {
    pattern: LISTENER,
    allowed:
      'the ARN of a listener of an Application or Network Load Balancer, arn:aws:elasticloadbalancing:...:listener/app/...',
  },
  rule: {
    pattern: RULE,
    allowed: 'the ARN of an Application Load Balancer rule, arn:aws:elasticloadbalancing:...:listener-rule/app/...',
  },
} as const;

/** Describes the problem with an ARN. `null`: the ARN is valid. */
export const balancerProblem = (kind: keyof typeof BALANCER_ARNS, arn: string): string | null => {
  const { pattern, allowed } = BALANCER_ARNS[kind];
  if (pattern.test(arn)) return null;
  if (arn.startsWith('arn:aws-')) {
    return `Quorate was never tried in China, GovCloud or another partition of its own, so it is not supported there; allowed: ${allowed}`;
  }
  if (/:listener(-rule)?\/gwy\//.test(arn)) {
    return `a Gateway Load Balancer leads no users to servers, so it is not supported; allowed: ${allowed}`;
  }
  if (/:loadbalancer\/(?!app\/|net\/|gwy\/)/.test(arn)) {
    return `a Classic Load Balancer is named by its name, as in classic: web; allowed: ${allowed}`;
  }
  return `allowed: ${allowed}`;
};

export const isNetworkListener = (arn: string): boolean => /:listener\/net\//.test(arn);

/** The listener that a rule belongs to, or the listener itself. */
export const listenerOf = (arn: string): string => arn.replace(/:listener-rule\/(.+)\/[^/]+$/, ':listener/$1');

/** The load balancer of a listener or rule. */
export const balancerOf = (arn: string): string =>
  listenerOf(arn).replace(/:listener\/(.+)\/[^/]+$/, ':loadbalancer/$1');
