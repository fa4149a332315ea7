/** Checks a webhook's address: public, over TLS, and without secrets in it. */
import { isIP } from 'node:net';

export const WEBHOOK_ALLOWED =
  'a public address such as https://hooks.example.com/quorate, without port, user, query or fragment';

/** Host names of private networks, including the metadata service. */
const PRIVATE_HOST = /(^|\.)(localhost|local|localdomain|internal|intranet|lan|home|corp|private)$/;

/**
 * The characters that EventBridge accepts in a URL (`InvocationEndpoint`), except `*`, which it treats as a parameter.
 */
const ENDPOINT_CHARACTERS = /^(%[0-9A-Fa-f]{2}|[-\w().!~';/:@&=+$,])*$/;

/** Describes the problem with a webhook URL. `null`: the URL is valid. */
export const webhookProblem = (text: string): string | null => {
  if (!URL.canParse(text)) return `allowed: ${WEBHOOK_ALLOWED}`;
  const url = new URL(text);
  if (url.protocol !== 'https:') {
    return `${url.protocol}// would show the events and the key to every network on the way; allowed: ${WEBHOOK_ALLOWED}`;
  }
  const host = url.hostname.replace(/^\[|\]$/g, '').replace(/\.$/, '');
  if (isIP(host) > 0 || PRIVATE_HOST.test(host) || !host.includes('.')) {
    return `${host} is no public name; allowed: ${WEBHOOK_ALLOWED}`;
  }
  const isBare = [url.port, url.username, url.password, url.search, url.hash].every((part) => part === '');
  return isBare && ENDPOINT_CHARACTERS.test(text) ? null : `allowed: ${WEBHOOK_ALLOWED}`;
};
