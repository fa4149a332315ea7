/** Removes what identifies an account, a network or a person from a text that will be shared. */
import { isIPv6 } from 'node:net';
import { homedir } from 'node:os';
import { caller } from '../../src/cli/shared/caller.ts';

const REPLACEMENTS: readonly (readonly [pattern: RegExp, replacement: string])[] = [
  // The names of users, roles and sessions are often those of people.
  [/\barn:aws[\w-]*:(iam|sts|organizations)::\d+:([^\s"',;)]|,(?=\w))+/g, 'arn:aws:$1::ACCOUNT:NAME'],
  [/(?<!\d)\d{12}(?!\d)/g, 'ACCOUNT'],
  [/[\w.+-]+@[\w-]+(\.[\w-]+)+/g, 'EMAIL'],
  [/\b(ip|ec2)(-\d{1,3}){4}\b/g, 'HOST'],
  [/[\w.-]+\.elb\.amazonaws\.com/g, 'BALANCER'],
  [/\b([0-9a-f]{2}:){5}[0-9a-f]{2}\b/gi, 'ADDRESS'],
  // The ids of keys, users and roles encode the account's id.
  [/\b(AKIA|ASIA|AIDA|AROA)[0-9A-Z]{16,17}\b/g, 'KEY'],
  [/(?<=--profile )('[^']*'|[^\s,;)]+)/g, 'NAME'],
  [/(?<=Encoded authorization failure message: )[\w-]+/g, 'REMOVED'],
];

const IPV4 = /(?<!\d\.?)(\d{1,3}\.){3}\d{1,3}(?!\.?\d)/g;

/** The checkout may be in a home folder that is not this process's, as under WSL. */
const HOME_FOLDER = /(\/mnt\/\w)?\/(Users|home)\/[^/\s]+\//g;

/** Node prints the port behind the address, without brackets. */
const isIPv6WithPort = (text: string): boolean => isIPv6(text) || isIPv6(text.replace(/:\d+$/, ''));

export const redact = (text: string, nameOfAddress: (address: string) => string = () => 'ADDRESS'): string =>
  REPLACEMENTS.reduce(
    (all, [pattern, replacement]) => all.replace(pattern, replacement),
    text.replaceAll(caller(), 'USER'),
  )
    .replace(IPV4, nameOfAddress)
    .replace(/(?<![\w:])[0-9a-f]*:[0-9a-f:]+(?![\w:])/gi, (found) => (isIPv6WithPort(found) ? 'ADDRESS' : found))
    .replaceAll(`${homedir()}/`, '~/')
    .replace(HOME_FOLDER, '~/');

/**
 * Returns a function that redacts the strings and keys of JSON values, and leaves their numbers alone. It numbers the
 * IPv4 addresses, because a recording tells the members apart by them.
 */
export const createJsonRedactor = (): ((value: unknown) => unknown) => {
  const addresses: string[] = [];
  const nameOfAddress = (address: string): string =>
    `ADDRESS-${addresses.indexOf(address) + 1 || addresses.push(address)}`;
  // A recording repeats the same few strings in every tick.
  const known = new Map<string, string>();
  const redactString = (text: string): string => {
    const redacted = known.get(text) ?? redact(text, nameOfAddress);
    known.set(text, redacted);
    return redacted;
  };
  const redactJson = (value: unknown): unknown => {
    if (typeof value === 'string') return redactString(value);
    if (Array.isArray(value)) return value.map(redactJson);
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, inner]) => [redactString(key), redactJson(inner)]));
  };
  return redactJson;
};
