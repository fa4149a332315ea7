/**
 * Measures what a probe round costs a prober: `node tools/bench/scripts/probes.ts [--nodes N] [--rounds N] [--stand-ins]`.
 * It probes three real members of the newest release line, with and without their REST API, then N stub members, of
 * which every tenth hangs. The members share the machine's cores with the measured process.
 * `--stand-ins` probes only the stub members.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { parseArgs } from 'node:util';
import type { InstanceRef } from '../../../src/core/model/observed/identity.ts';
import type { MemberProbeHistory } from '../../../src/core/model/observed/probes.ts';
import { evaluatedRound } from '../../../src/prober/evaluated-round.ts';
import { startCluster } from '../../../test/e2e/hazelcast/cluster.ts';
import { PORT, type Release, withoutRest } from '../../../test/e2e/hazelcast/releases.ts';
import { releaseNamed } from '../../../test/e2e/hazelcast/replication/clusters.ts';
import { createMember } from '../../../test/support/members/client-member.ts';
import { NO_EXTRA_PROBES } from '../../../test/support/members/extra-probes.ts';
import { fleetAt } from '../../../test/support/members/members.ts';

const NET = 96;
const CLUSTER = 'probed';
const DEADLINE_MS = 1_000;
/** Warm-up rounds, until the code is compiled and every member has a connection. */
const WARM_UP = 20;
const PAUSE_MS = 50;

interface ProbeBenchmarkCase {
  readonly name: string;
  readonly members: readonly InstanceRef[];
  readonly port: number;
  readonly rounds: number;
}

const middleOf = (numbers: readonly number[]): number =>
  numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)] ?? 0;

const cpuMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
};

/**
 * Runs in the measured process, and covers the same work as the deployed prober: from the request to the serialised
 * response.
 */
const measure = async ({ name, members, port, rounds }: ProbeBenchmarkCase): Promise<void> => {
  const plain = fleetAt(port, { application: null });
  const member = { ...plain.member, cluster: CLUSTER, canary: 'quorate-canary' };
  const fleet = { ...plain, member };
  const nodes = members.map(({ instanceId, address }) => ({ instanceId, address }));
  const probeHistory: MemberProbeHistory = {
    answered: { health: true, view: true },
    hasWorked: true,
    processMs: 90_000,
  };
  const known = Object.fromEntries(nodes.map(({ instanceId }) => [instanceId, probeHistory]));
  const took: number[] = [];
  // On a busy machine the prober itself may stall.
  const failures: string[] = [];
  let spentMs = 0;
  let bytes = 0;
  for (let turn = 0; turn < WARM_UP + rounds; turn += 1) {
    const [begunMs, begunCpuMs] = [performance.now(), cpuMs()];
    const reply = await evaluatedRound(
      fleet,
      {
        fleet: fleet.name,
        side: 'blue',
        nodes,
        balancerAddresses: [],
        probeDeadlineMs: DEADLINE_MS,
        questions: { ...NO_EXTRA_PROBES, turn },
        known,
      },
      new AbortController().signal,
    );
    bytes = JSON.stringify(reply).length;
    if ('failed' in reply) failures.push(reply.failed);
    if (turn >= WARM_UP) {
      took.push(performance.now() - begunMs);
      spentMs += cpuMs() - begunCpuMs;
    }
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
  const figures = [
    `${(spentMs / rounds).toFixed(1)} ms of CPU a round`,
    `${Math.round(middleOf(took))} ms until its end, ${Math.round(Math.max(...took))} at most`,
    `${Math.round(bytes / 1_000)} kB of reply`,
    ...(failures.length === 0 ? [] : [`${failures.length} rounds failed: ${failures.at(-1)}`]),
  ];
  console.log(`${name}: ${figures.join('; ')}`);
  // Exits explicitly, because connections to members stay open for the next round.
  process.exit(0);
};

const measureApart = async (wanted: ProbeBenchmarkCase): Promise<void> => {
  const child = fork(import.meta.filename, [], {
    env: { ...process.env, PROBED: JSON.stringify(wanted) },
  });
  await once(child, 'exit');
};

const uuidOf = (n: number): string => `2c4e64a8-7a2d-453f-ad8d-${n.toString(16).padStart(12, '0')}`;

/**
 * Starts stub members that respond to REST and client requests like real ones. Every tenth accepts connections but
 * never responds.
 */
const stubMembers = async (
  count: number,
): Promise<{ members: InstanceRef[]; port: number; readonly stop: () => void }> => {
  const all = Array.from({ length: count }, (_, n) => ({
    host: `127.${NET + 2}.${Math.floor(n / 250)}.${(n % 250) + 1}`,
    uuid: uuidOf(n),
  }));
  const servers: Server[] = [];
  let port = 0;
  for (const [n, { host, uuid }] of all.entries()) {
    const members = all.map((each) => ({
      address: `[${each.host}]:${PORT}`,
      liteMember: false,
      localMember: each.uuid === uuid,
      uuid: each.uuid,
      memberVersion: '5.7.0',
    }));
    const list = JSON.stringify({ members, connectionCount: 1, allConnectionCount: count });
    const state = `Hazelcast-NodeState: ACTIVE\r\nHazelcast-ClusterState: ACTIVE\r\nHazelcast-ClusterSize: ${count}\r\n`;
    const speakAsMember = createMember({ uuid, members: all });
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      if (n % 10 === 9) return;
      socket.once('data', (first: Buffer) => {
        if (first.toString('latin1', 0, 3) === 'CP2') {
          speakAsMember(socket, first);
          return;
        }
        const isHead = first.toString('latin1', 0, 4) === 'HEAD';
        const head = isHead
          ? `${state}Content-Length: 0`
          : `Content-Type: application/json\r\nContent-Length: ${list.length}`;
        socket.write(`HTTP/1.1 200 OK\r\n${head}\r\n\r\n${isHead ? '' : list}`);
      });
    });
    server.listen(port, host);
    await once(server, 'listening');
    const place = server.address();
    if (place !== null && typeof place === 'object') port = place.port;
    servers.push(server);
  }
  return {
    members: all.map(({ host }, n) => ({ instanceId: `i-${n}`, address: host })),
    port,
    stop: () => {
      for (const server of servers) server.close();
    },
  };
};

const measureReal = async (name: string, release: Release, rounds: number): Promise<void> => {
  const cluster = await startCluster(release, NET);
  try {
    await measureApart({ name, members: cluster.members, port: PORT, rounds });
  } finally {
    await cluster.stop();
  }
};

const main = async (): Promise<void> => {
  const { values } = parseArgs({
    options: {
      nodes: { type: 'string', default: '200' },
      rounds: { type: 'string', default: '100' },
      'stand-ins': { type: 'boolean', default: false },
    },
  });
  const rounds = Number(values.rounds);
  if (!values['stand-ins']) {
    const release = releaseNamed(CLUSTER);
    await measureReal('3 members, REST API on', release, rounds);
    await measureReal('3 members, REST API off', withoutRest(release), rounds);
  }
  const { members, port, stop } = await stubMembers(Number(values.nodes));
  const name = `${members.length} stand-ins, each tenth hanging, deadline ${DEADLINE_MS} ms`;
  await measureApart({ name, members, port, rounds: Math.ceil(rounds / 10) });
  stop();
  process.exit(0);
};

const caseJson = process.env['PROBED'];
// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- from this same program
await (caseJson === undefined ? main() : measure(JSON.parse(caseJson) as ProbeBenchmarkCase));
