/** Runs a relay in another network namespace, as a child of `startChild`. */
import type { ListenOptions, NetConnectOpts } from 'node:net';
import { followParent } from './child.ts';
import { startRelay } from './relay.ts';

export interface RelayProtocol {
  readonly argument: { readonly from: ListenOptions; readonly to: NetConnectOpts };
  readonly toChild: object;
  readonly toParent: object;
}

const parent = followParent<RelayProtocol>(() => {});
await startRelay(parent.argument.from, parent.argument.to);
parent.ready();
