/** Reads whether a member is shutting down, for members whose REST API is off (docs/adr/0040). */
import { isShuttingDown } from '../evaluate/shutdown.ts';
import { PAUSE_AFTER_ERROR_MS } from './measured.ts';
import { GET_MEMBER_STATE, memberStatesIn } from './messages.ts';
import type { Peer } from './peer.ts';

/** Management Center's own interval. */
const READ_EVERY_MS = 5_000;

/** The returned function gives the last result at once, and renews it in the background. */
export const createShutdownReader = (peer: Pick<Peer, 'ask'>): (() => boolean) => {
  let dueAtMs = 0;
  let last = false;
  const renew = async (): Promise<void> => {
    dueAtMs = performance.now() + PAUSE_AFTER_ERROR_MS;
    const response = await peer.ask(GET_MEMBER_STATE);
    const states = response && memberStatesIn(response);
    if (states === null) return;
    last = isShuttingDown(states);
    dueAtMs = performance.now() + READ_EVERY_MS;
  };
  return () => {
    if (performance.now() >= dueAtMs) void renew();
    return last;
  };
};
