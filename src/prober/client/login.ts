/** Opens a client-protocol socket to one member, and authenticates on it. */
import type { Endpoint } from '../attempt.ts';
import { NOT_PROBED, type ProbeFailure } from '../failure.ts';
import { within } from '../within.ts';
import type { ProtocolMessage } from './frames.ts';
import { type AuthRejection, type AuthSuccess, authenticate, authResultIn } from './messages.ts';
import { connectPeer, type Peer } from './peer.ts';

/** Why a connection could not be opened. */
export type ConnectFailure = ProbeFailure | { readonly answer: 'unwelcome'; readonly why: AuthRejection };

export const isOpenConnection = <T extends object>(opened: T | ConnectFailure): opened is T => !('answer' in opened);

interface Client extends AuthSuccess {
  readonly peer: Peer;
}

/**
 * How long to wait for a new connection to be authenticated. A healthy member responds within 100 ms (measured). A hung
 * member accepts the connection and never responds.
 */
export const CONNECT_MS = 3_000;

/** Never rejects. A member that uses TLS closes a plain connection without a response, so TLS is tried next. */
export const logIn = async (
  cluster: string,
  endpoint: Endpoint,
  onEvent: (event: ProtocolMessage) => void,
): Promise<Client | ConnectFailure> => {
  const plain = await logInOn(connectPeer(endpoint, false, onEvent), cluster);
  if (isOpenConnection(plain) || plain.answer !== 'wrong' || plain.cause !== 'closed') return plain;
  const secured = await logInOn(connectPeer(endpoint, true, onEvent), cluster);
  return isOpenConnection(secured) || secured.answer === 'unwelcome' || secured === NOT_PROBED ? secured : plain;
};

const logInOn = async (peer: Peer, cluster: string): Promise<Client | ConnectFailure> => {
  const response = await within(peer.ask(authenticate(cluster)), CONNECT_MS);
  const authResult = response === 'late' || response === null ? null : authResultIn(response);
  if (authResult !== null && typeof authResult === 'object') return { ...authResult, peer };
  const failure = peer.failure();
  peer.close();
  if (authResult !== null) return { answer: 'unwelcome', why: authResult };
  if (response === 'late') return failure ?? { answer: 'silent', cause: 'answerTimeout' };
  // A member responds with an error until it has joined the cluster.
  return failure ?? { answer: 'wrong', cause: 'status', detail: 'lets no client in yet' };
};
