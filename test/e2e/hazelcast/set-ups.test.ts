/**
 * Common member configurations with REST off. Each is probed as it is, left alone while healthy, and remediated when it
 * fails.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { createServer, type SecureContextOptions, type Server } from 'node:tls';
import { describe, expect, it } from 'vitest';
import type { StepResult } from '../../../src/core/step.ts';
import { makeCertificate } from '../../support/members/certificate.ts';
import { type Cluster, type Member, startCluster } from './cluster.ts';
import { APPLICATION_PORT, actionsIn, lastDiagnoses, startWatcher, type Watcher } from './controller.ts';
import { PORT, RELEASES, type Release, withoutRest, withPartitionThreads } from './releases.ts';
import { isMissing, isThorough } from './selection.ts';

const newest = withoutRest(RELEASES.at(-1) as Release);
/** The second octet of the members' loopback addresses (127.x.0.0/16). */
const NET = 110;
const CLIENT_PORT = 5711;
const TLS_PORT = 5721;

const withConfigChange = (change: (text: string, own: string) => string): Release => ({
  ...newest,
  config: (own, all) => change(newest.config(own, all), own),
});

const lite = withConfigChange((text, own) =>
  own.endsWith('.3') ? text.replace('<network>', '<lite-member enabled="true"/><network>') : text,
);

/**
 * Members get two partition threads, because the code that makes a member slow keeps two threads busy
 * (java/processor-4).
 */
const twoThreads = withPartitionThreads(newest, 2);

/** Members use one port and clients another. No port serves HTTP. */
const advanced = withConfigChange((text) => {
  const join = /<join>.*<\/join>/s.exec(text)?.[0] ?? '';
  return text.replace(
    /<network>.*<\/network>/s,
    `<advanced-network enabled="true">${join}
      <member-server-socket-endpoint-config name="members">
        <port auto-increment="false">${PORT}</port>
      </member-server-socket-endpoint-config>
      <client-server-socket-endpoint-config name="clients">
        <port auto-increment="false">${CLIENT_PORT}</port>
      </client-server-socket-endpoint-config>
    </advanced-network>`,
  );
});

const withCluster = async (
  release: Release,
  { net, port = PORT }: { readonly net: number; readonly port?: number },
  body: (watcher: Watcher, cluster: Cluster) => Promise<unknown>,
): Promise<void> => {
  const cluster = await startCluster(release, net);
  const watcher = await startWatcher(release, cluster.members, { port });
  try {
    await body(watcher, cluster);
  } finally {
    await watcher.close();
    await cluster.stop();
  }
};

/**
 * Expects no action while the cluster is healthy, and a kill once a member hangs. @returns the decisions during the
 * hang
 */
const expectRemediation = async (watcher: Watcher, { members }: Cluster): Promise<readonly StepResult[]> => {
  const healthySteps = await watcher.watch(40);
  expect(actionsIn(healthySteps)).toEqual([]);
  expect(healthySteps.at(-1)?.cluster.condition).toBe('Quorate');
  const [, , third] = members as [Member, Member, Member];
  third.hang();
  const steps = await watcher.watch(12);
  third.resume();
  expect(actionsIn(steps)).toContain('kill');
  return steps;
};

describe.skipIf(isMissing || !isThorough)('a cluster', () => {
  it.each([
    ['with a lite member', lite, PORT, 0],
    ['whose clients have a port of their own', advanced, CLIENT_PORT, 1],
  ])('%s is quorate, and is remediated', async (_name, release, port, nth) => {
    await withCluster(release, { net: NET + nth, port }, expectRemediation);
  });

  it('that accepts only TLS is quorate, and is remediated', async ({ skip }) => {
    const certificate = makeCertificate();
    if (certificate === null) return skip('openssl makes no certificate here');
    await withCluster(newest, { net: NET + 2, port: TLS_PORT }, async (watcher, cluster) => {
      const proxies = await Promise.all(
        cluster.members.map(async ({ address }) => await startTlsProxy(address, certificate)),
      );
      await expectRemediation(watcher, cluster).finally(() => {
        for (const proxy of proxies) proxy.close();
      });
    });
  });

  it('is left alone while a member shuts down gracefully', async () => {
    await withCluster(newest, { net: NET + 3 }, async (watcher, { members }) => {
      const [first, , third] = members as [Member, Member, Member];
      await first.tell('use', 'used');
      await watcher.watch(40);
      const steps: StepResult[] = [];
      const gone = new AbortController();
      const left = third.tell('leave', 'left').finally(() => gone.abort());
      while (!gone.signal.aborted) steps.push(...(await watcher.watch(1)));
      await left;
      expect(steps.length).toBeGreaterThan(0);
      expect(actionsIn([...steps, ...(await watcher.watch(4))])).not.toContain('kill');
    });
  });

  it('is quorate, and is remediated, when a member took the next port because its own was still in use', async () => {
    await withCluster(newest, { net: NET + 5 }, async (watcher, cluster) => {
      const [, , third] = cluster.members as [Member, Member, Member];
      await third.kill();
      // Occupy the member's usual port with an outgoing connection, so that the member has to bind the next port and
      // its usual port refuses connections.
      const own = { localAddress: third.address, localPort: PORT };
      const holder = connect({ host: third.address, port: APPLICATION_PORT, ...own });
      await once(holder, 'connect');
      const addresses = cluster.members.map(({ address }) => address);
      const config = newest.config(third.address, addresses);
      await third.startAgain(config.replace('auto-increment="false"', 'auto-increment="true"'));
      const steps = await expectRemediation(watcher, cluster);
      holder.destroy();
      // The evidence must be silence on the member's actual port. A refused connection on its usual port would be
      // tolerated for only half as long.
      const evidence = steps.flatMap(({ nodes }) => nodes[2]?.suspicion?.evidence ?? []);
      expect(new Set(evidence)).toEqual(new Set(['silence']));
    });
  });

  it('reports a member that is much slower than the others as slow, and does not kill it', async () => {
    await withCluster(twoThreads, { net: NET + 4 }, async (watcher, { members }) => {
      const [first, , third] = members as [Member, Member, Member];
      await first.tell('use', 'used');
      expect(actionsIn(await watcher.watch(90))).toEqual([]);
      await third.tell('crawl', 'crawls');
      const steps = await watcher.watch(70);
      expect(actionsIn(steps)).toEqual([]);
      expect(lastDiagnoses(steps).map(({ condition, slow }) => [condition, slow !== undefined])).toEqual([
        ['Healthy', false],
        ['Healthy', false],
        ['Healthy', true],
      ]);
    });
  });

  it('spares a stalled member while one partition thread runs, and kills it once both are stuck', async () => {
    await withCluster(twoThreads, { net: NET + 6 }, async (watcher, { members }) => {
      const [first, , third] = members as [Member, Member, Member];
      await first.tell('use', 'used');
      expect(actionsIn(await watcher.watch(40))).toEqual([]);
      await third.tell('stick one', 'one thread blocked');
      const partial = await watcher.watch(12);
      expect(actionsIn(partial)).toEqual([]);
      expect(lastDiagnoses(partial)[2]?.suspicion?.evidence).toBe('stuck');

      await third.tell('stick', 'stuck');
      const full = await watcher.watch(8);
      expect(actionsIn(full)).toContain('kill');
      expect(lastDiagnoses(full).map(({ condition }) => condition)).toEqual(['Healthy', 'Healthy', 'Stuck']);
    });
  });
});

/** Puts a TLS-only port, like that of an Enterprise member, in front of the member's own port. */
const startTlsProxy = async (address: string, certificate: SecureContextOptions): Promise<Server> => {
  const server = createServer(certificate, (outer) => {
    const inner = connect(PORT, address);
    const end = (): void => {
      outer.destroy();
      inner.destroy();
    };
    for (const socket of [outer, inner]) socket.on('error', end).on('close', end);
    outer.pipe(inner).pipe(outer);
  });
  server.listen(TLS_PORT, address);
  await once(server, 'listening');
  return server;
};
