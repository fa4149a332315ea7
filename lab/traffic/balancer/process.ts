/** The load balancer's own process: listens, checks its targets, forwards. Configured by its parent. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { followParent } from '../../namespaces/child.ts';
import type { BalancerSpec } from '../../run/interfaces.ts';
import { rejectionOf } from './admission.ts';
import { createChecker } from './checker.ts';
import { readAffinity, writeAffinity } from './cookie.ts';
import { createCounter } from './counts.ts';
import { answerError, type Connections, forward, openConnections } from './forward.ts';
import { targetKey } from './health.ts';
import { createLag } from './lag.ts';
import type { BalancerProtocol, Listen } from './messages.ts';
import { type Route, Router } from './routing.ts';

const router = new Router();
const counter = createCounter();
const connections = new Map<string, { instanceId: string; groupArn: string; to: Connections }>();
let current: BalancerProtocol['toChild'] = { revision: 0, spec: { targetGroups: [], rules: [] } };
/** The configuration used for routing: the current one, without the deregistrations that are still delayed. */
let known: BalancerSpec = current.spec;

const parent = followParent<BalancerProtocol>((message) => {
  current = message;
  apply(lag.note(current.spec));
  closeLeftOver(current.spec);
  tellChecks();
});
const { listen, timeouts, lags } = parent.argument;

const tellChecks = (): void =>
  parent.tell({ revision: current.revision, checks: checker.checks(), counts: counter.counts() });
const checker = createChecker(tellChecks, lags.registrationLagMs);

const apply = (returned: readonly string[] = []): void => {
  known = lag.asKnown(current.spec);
  checker.configure(known, returned);
};
const lag = createLag(lags.deregistrationLagMs, apply);

const connectionsTo = ({ group, target }: Route): Connections => {
  const key = targetKey(group.arn, target);
  const open = connections.get(key)?.to ?? openConnections();
  connections.set(key, { instanceId: target.instanceId, groupArn: group.arn, to: open });
  return open;
};

/** Breaks the connections of targets that are neither registered nor draining any more. */
const closeLeftOver = (spec: BalancerSpec): void => {
  for (const [key, { instanceId, groupArn, to }] of connections) {
    const group = spec.targetGroups.find((each) => each.arn === groupArn);
    const isRegistered =
      group?.draining.includes(instanceId) || group?.targets.some((target) => targetKey(groupArn, target) === key);
    if (isRegistered) continue;
    to.close();
    connections.delete(key);
  }
};

const affinityCookie = ({ group, target }: Route, nowMs: number): Record<string, string> => {
  if (group.stickinessMs === null) return {};
  const { instanceId } = target;
  const untilMs = nowMs + group.stickinessMs;
  return { 'set-cookie': writeAffinity({ groupArn: group.arn, instanceId, untilMs }) };
};

const handle = (incoming: IncomingMessage, answer: ServerResponse): void => {
  const rejection = rejectionOf(current.spec, incoming);
  if (rejection !== null) {
    if (rejection.status === 403) answerError(answer, 403);
    else answer.writeHead(302, { server: 'awselb/2.0', location: rejection.location }).end();
    return;
  }
  const nowMs = Date.now();
  const affinity = readAffinity(incoming.headers.cookie, nowMs);
  const { headers, socket } = incoming;
  const from = {
    headers,
    affinity,
    source: socket.remoteAddress,
    ...(socket.localPort && { port: socket.localPort }),
  };
  const route = router.route(known, checker.checks(), from);
  const onResponse = counter.follow(answer, socket.localPort ?? 0, route?.group.arn ?? null);
  if (route === null) {
    answerError(answer, 503);
    return;
  }
  const to = { target: route.target, connections: connectionsTo(route) };
  try {
    forward({ incoming, answer, onResponse }, to, timeouts, affinityCookie(route, nowMs));
  } catch {
    // Node parses some request targets that it refuses to write, such as raw UTF-8.
    answerError(answer, 400);
  }
};

const open = async ({ address, port }: Listen): Promise<void> => {
  // The ALB applies the same idle timeout to client connections.
  const server = createServer({ keepAliveTimeout: timeouts.idleMs }, handle);
  server.listen(port, address);
  await once(server, 'listening');
};

await Promise.all(listen.map(open));
parent.ready();
