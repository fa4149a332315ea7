/** Classifies a failed probe: either the response was wrong, or no usable response arrived. */
import type { SilentCause, WrongCause } from '../core/model/observed/probes.ts';

export type ProbeFailure =
  | { readonly answer: 'wrong'; readonly cause: WrongCause; readonly detail: string }
  | { readonly answer: 'silent'; readonly cause: SilentCause };

export const wrong = (cause: WrongCause, detail: string): ProbeFailure => ({
  answer: 'wrong',
  cause,
  detail,
});

/** Error codes that mean that the peer closed an established connection. */
const CLOSED = new Set(['ECONNRESET', 'EPIPE', 'ECONNABORTED', 'HPE_INVALID_EOF_STATE']);

/** Error codes that mean that this machine has no descriptor, memory or local port left. */
const SHORTAGES = new Set(['EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM', 'ENOSPC', 'EAGAIN', 'EADDRNOTAVAIL', 'EADDRINUSE']);

const codeOf = (error: Error): string => ('code' in error && typeof error.code === 'string' ? error.code : '');

/** Returns the error's code if it is the prober's own shortage, otherwise `null`. */
export const shortageIn = (error: Error): string | null => (SHORTAGES.has(codeOf(error)) ? codeOf(error) : null);

/** Ends a probe that met a shortage. The round discards such a result (own-faults.ts), and nothing may remember it. */
export const NOT_PROBED: ProbeFailure = { answer: 'silent', cause: 'connectTimeout' };

/**
 * Maps a socket or HTTP error to a failure:
 * - refused: the host's kernel responded, but nothing listens
 * - closed: reset or ended before the response was complete
 * - garbage, tooLarge: the HTTP parser failed (its codes begin with `HPE_`)
 * - any other error but a shortage concerns the network path (no route), and is reported as `silent`.
 *
 * @param connected whether the handshake was complete.
 */
export const failureOf = (error: Error, connected: boolean): ProbeFailure => {
  const code = codeOf(error);
  if (SHORTAGES.has(code)) return NOT_PROBED;
  if (code === 'ECONNREFUSED') return wrong('refused', code);
  if (CLOSED.has(code)) return wrong('closed', code);
  if (code.startsWith('HPE_')) {
    return wrong(code.endsWith('_OVERFLOW') ? 'tooLarge' : 'garbage', code);
  }
  return { answer: 'silent', cause: connected ? 'answerTimeout' : 'connectTimeout' };
};
