/**
 * A peer check tests whether a healthy member can reach the suspect, by reading a key that the suspect owns through the
 * healthy member.
 */

import type { InstanceRef } from '../core/model/observed/identity.ts';
import type { PeerCheck } from '../core/model/observed/probes.ts';
import type { PeerCheckStatus, PendingRequests } from './client/open-requests.ts';

/** Never rejects, and takes no longer than the deadline. */
export const runPeerCheck = async (
  { ask }: PendingRequests,
  { via, to }: { readonly via: InstanceRef; readonly to: InstanceRef },
  { turn, port, deadlineMs }: { readonly turn: number; readonly port: number; readonly deadlineMs: number },
): Promise<PeerCheck> => {
  const request = {
    address: via.address,
    port,
    owner: to.address,
    partition: null,
    turn,
  };
  const status = await ask(`${via.instanceId} to ${to.instanceId} ${to.address}`, request, deadlineMs);
  return { via: via.instanceId, to: to.instanceId, answer: ANSWERS[status.says] };
};

const ANSWERS: Readonly<Record<PeerCheckStatus['says'], PeerCheck['answer']>> = {
  ended: 'ok',
  silent: 'silent',
  absent: 'none',
};
