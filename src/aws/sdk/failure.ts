/** Classifies an SDK error: the call was certainly refused, was postponed, or its outcome is unknown. */
import * as v from 'valibot';
import { readNetworkSettings } from '../../config/settings.ts';
import { printable } from '../../text/printable.ts';

export type AwsFailure =
  /** AWS rejected the request, and nothing happened. */
  | { readonly kind: 'refused'; readonly code: string; readonly message: string }
  /** Nothing happened, and asking again later may work: throttled, busy, or never sent. */
  | { readonly kind: 'notNow'; readonly code: string; readonly message: string }
  /** The reply was lost or unclear: the call may have had an effect. */
  | { readonly kind: 'lost'; readonly code: string; readonly message: string };

/** Throttling codes differ between services. EC2 sends RequestLimitExceeded with status 503. */
const THROTTLED = new Set([
  'Throttling',
  'ThrottlingException',
  'ThrottledException',
  'RequestThrottled',
  'RequestThrottledException',
  'RequestLimitExceeded',
  'TooManyRequestsException',
  'ProvisionedThroughputExceededException',
  'PriorRequestNotComplete',
  'BandwidthLimitExceeded',
  // Returned by Lambda when EC2 throttles it.
  'EC2ThrottledException',
]);

/**
 * Error codes that mean "try again later", and for which AWS documents that the call had no effect. AWS sends them with
 * or without the suffix `Exception` or `Fault`.
 */
const BUSY = new Set([
  'ScalingActivityInProgress',
  'ResourceContention',
  'ResourceInUse',
  // Another listener rule has just taken the priority.
  'PriorityInUse',
  // Lambda returns the next two codes while it reactivates a function that has not been invoked for weeks.
  'CodeArtifactUserPending',
  'ResourceNotReady',
  // The function's network interface in the VPC is not ready or cannot be created.
  'ENINotReady',
  'ENILimitReached',
  'SubnetIPAddressLimitReached',
]);

const isBusy = (name: string): boolean => BUSY.has(name.replace(/(Exception|Fault)$/, ''));

const INACTIVE_FUNCTION_HINT = 'it was not called for weeks, and Lambda makes it ready: ask again in two minutes';

/** The environment names a profile that does not exist. The error's message is the profile name. */
export const NO_PROFILE = 'NoProfile';

/** The operator's credentials could not be resolved. The error's message is the cause. */
export const NOT_SIGNED_IN = 'NotSignedIn';
const SIGN_IN_ERRORS = new Set([NOT_SIGNED_IN, 'CredentialsProviderError', 'TokenProviderError']);
/** The operator's proxy or CA bundle failed. The error's message is the cause. */
export const NO_ROUTE = 'NoRoute';

export const errorNamed = (name: string, message: string): Error => Object.assign(new Error(message), { name });

/** The whole message, on one line. */
export const messageOf = (error: unknown): string =>
  printable(error instanceof Error ? error.message : String(error)).trim();

/** Node's codes for a certificate of an unknown authority, such as that of a proxy that inspects TLS. */
const UNTRUSTED = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
];

/** Error codes that mean that the request never left this machine. */
const UNSENT = new Set([
  NO_PROFILE,
  ...SIGN_IN_ERRORS,
  NO_ROUTE,
  ...UNTRUSTED,
  'ECONNREFUSED',
  'ENOTFOUND',
  'EAI_AGAIN',
]);

/** The SDK has no error name for a missing region, only this message. */
const NO_REGION = 'Region is missing';

const EXPIRED = 'the AWS session has expired; sign in again, for example with `aws sso login`';

/**
 * Errors that block all of an operator's AWS calls. They do not occur in a function, which always has a region and a
 * role.
 */
const CREDENTIALS_MESSAGES: Readonly<Record<string, string>> = {
  NoRegion:
    'no AWS region is set; set AWS_REGION to that of the deployment, or AWS_PROFILE to a profile that names one',
  ExpiredToken: EXPIRED,
  ExpiredTokenException: EXPIRED,
  // EC2's code for an expired session.
  RequestExpired: EXPIRED,
};

/**
 * Returns a message for the operator if the failure is due to a missing region or to missing or expired credentials,
 * and `null` for any other failure.
 */
export const credentialsMessageOf = ({ code, message }: AwsFailure): string | null => {
  if (code === NO_PROFILE) {
    return `there is no AWS profile ${message}; \`aws configure list-profiles\` lists those that there are`;
  }
  if (!SIGN_IN_ERRORS.has(code)) return CREDENTIALS_MESSAGES[code] ?? null;
  if (message.startsWith('Could not load credentials')) {
    return 'no AWS credentials were found; set AWS_PROFILE, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or sign in with `aws sso login`';
  }
  return /(expired|Cannot refresh).*aws sso login/.test(message) ? EXPIRED : `signing in to AWS failed: ${message}`;
};

/** Message for a missing resource, with hints on where it may be. */
export const notDeployed = (what: string): string =>
  `there is no ${what} in this region; --region and --stage choose another deployment, and npx --no-install quorate deploy makes one`;

/** Fixes for errors that an operator can meet on the command line. */
const REMEDIES: Readonly<Record<string, string>> = {
  ENOTFOUND: 'is AWS_REGION a region, and is there a network?',
  EAI_AGAIN: 'is there a network?',
  ResourceNotFoundException: 'is it deployed in this region, under this stage?',
  CodeArtifactUserPendingException: INACTIVE_FUNCTION_HINT,
  ResourceNotReadyException: INACTIVE_FUNCTION_HINT,
  SubnetIPAddressLimitReachedException: 'give the functions subnets with free addresses',
  ENILimitReachedException: 'ask AWS for more network interfaces in the VPC',
  InvalidClientTokenId: 'are these the credentials of the account with the deployment?',
  UnrecognizedClientException: 'are these the credentials of the account with the deployment?',
};

const DENIED = new Set(['AccessDenied', 'AccessDeniedException', 'UnauthorizedOperation', 'NotAuthorized']);

/** Remedies by the kind of policy that AWS names. A permission of the caller helps only if one is missing. */
const DENIAL_REMEDIES: readonly (readonly [cause: RegExp, remedy: string])[] = [
  [
    /(service|resource) control policy/,
    'no IAM permission overrides that: ask the administrators of your AWS organization',
  ],
  [
    /explicit deny in a resource-based policy/,
    'only the principals that the resource names may do that: docs/security.md, "Entry points"',
  ],
  [/no identity-based policy allows/, 'allow that action to the role or user that asked'],
];

/**
 * Generic error names that the SDK uses for a response that it could not parse. Such an error does not count as a
 * refusal by AWS, even with a 4xx status.
 */
const MEANINGLESS = new Set(['', 'Error', 'Unknown', 'UnknownError', 'SyntaxError', 'TypeError']);

/**
 * The fields that are read from SDK errors, socket errors and aborts. Each has a fallback, because not every kind of
 * error has all of them.
 */
const ErrorShape = v.object({
  name: v.fallback(v.string(), ''),
  code: v.fallback(v.string(), ''),
  message: v.fallback(v.string(), ''),
  $metadata: v.fallback(v.object({ httpStatusCode: v.fallback(v.nullable(v.number()), null) }), {
    httpStatusCode: null,
  }),
});

/** A denial names its cause last, after up to three ARNs. */
const MESSAGE_MAX = 600;
/** EC2 appends some hundred characters that only `sts:DecodeAuthorizationMessage` can read. */
const ENCODED = / Encoded authorization failure message:.*/;

const firstLine = (message: string): string =>
  printable(message.split('\n', 1)[0]?.replace(ENCODED, '').trim() ?? '', MESSAGE_MAX);

export const failureOf = (error: unknown): AwsFailure => {
  const parsed = v.safeParse(ErrorShape, error);
  if (!parsed.success) return { kind: 'lost', code: 'NoReply', message: firstLine(String(error)) };
  const { name, code: systemCode } = parsed.output;
  const status = parsed.output.$metadata.httpStatusCode;
  const message = firstLine(parsed.output.message) || name;
  if (THROTTLED.has(name) || isBusy(name) || status === 429) {
    return { kind: 'notNow', code: name, message };
  }
  if (message === NO_REGION) return { kind: 'notNow', code: 'NoRegion', message };
  if (UNSENT.has(systemCode) || UNSENT.has(name)) {
    return { kind: 'notNow', code: systemCode || name, message };
  }
  const isRefusal = status !== null && status >= 400 && status < 500;
  if (isRefusal && !MEANINGLESS.has(name)) return { kind: 'refused', code: name, message };
  const code = systemCode || (MEANINGLESS.has(name) ? '' : name);
  return { kind: 'lost', code: code || (status === null ? 'NoReply' : `HTTP ${status}`), message };
};

/**
 * Describes a failure in one sentence for operators, with the fix if there is one.
 *
 * @param action as IAM spells it, for example `ec2:DescribeInstances`.
 */
export const describeAwsFailure = (action: string, failure: AwsFailure): string => {
  const credentialsMessage = credentialsMessageOf(failure);
  if (credentialsMessage !== null) return credentialsMessage;
  // A refused connection does not depend on the action, so the message omits it.
  if (failure.code === 'ECONNREFUSED') {
    return `AWS was not reached (${failure.message}): is AWS_ENDPOINT_URL right?`;
  }
  if (failure.code === NO_ROUTE) return `AWS was not reached: ${failure.message}`;
  if (failure.kind === 'refused' && DENIED.has(failure.code)) {
    const [, remedy] = DENIAL_REMEDIES.find(([cause]) => cause.test(failure.message)) ?? [];
    const cause = failure.message.replace(/\.$/, '');
    return `AWS denied ${action} (${failure.code}): ${cause}${remedy === undefined ? '' : `; ${remedy}`}`;
  }
  if (failure.kind === 'refused') {
    return `${action} was refused (${failure.code}): ${failure.message}${remedyOf(failure)}`;
  }
  if (failure.kind === 'lost') {
    return isLate(failure)
      ? `${action} gave no answer in time (${failure.code}): asked again at the next tick`
      : `${action} gave no usable answer (${failure.code}: ${failure.message}): asked again at the next tick`;
  }
  if (isThrottled(failure)) {
    return `${action} was throttled (${failure.code}): asked again at the next tick; if it lasts, ask AWS for a higher rate or tick less often`;
  }
  return `${action} was not possible now (${failure.code}): ${failure.message}${remedyOf(failure)}`;
};

/** Whether a message of `describeAwsFailure` reports a denial, which AWS would repeat. */
export const describesDenial = (sentence: string): boolean => /\bAWS denied \S+ \(/.test(sentence);

/** Rewords an error message for an operator, who has to retry manually. */
export const forManualRetry = (sentence: string): string =>
  sentence
    .replaceAll(/: asked again at the next tick(?=.*: asked again)/g, '')
    .replaceAll(': asked again at the next tick', ': ask again');

const trustRemedy = (): string => {
  const bundle = readNetworkSettings()?.caBundle ?? '';
  return bundle === ''
    ? "set AWS_CA_BUNDLE to your company's CA certificates"
    : `add your company's CA certificates to ${bundle}, which AWS_CA_BUNDLE names`;
};

const remedyOf = ({ code }: AwsFailure): string => {
  const remedy = UNTRUSTED.includes(code) ? trustRemedy() : REMEDIES[code];
  return remedy === undefined ? '' : `; ${remedy}`;
};

export const isThrottled = ({ code }: AwsFailure): boolean => THROTTLED.has(code);

export const isLate = ({ code }: AwsFailure): boolean => ['TimeoutError', 'AbortError', 'ETIMEDOUT'].includes(code);
