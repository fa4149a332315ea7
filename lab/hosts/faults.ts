/** Injects faults into a host: its process, its network, or its API server. */
import { mustRun } from '../sandbox/command.ts';
import type { Network, NetworkPath } from '../sandbox/network.ts';
import type { LabHypervisor } from './hypervisor.ts';

/** Filling Metaspace takes one to three seconds; two servers that do it at once on a busy machine took more than 30. */
const SWITCH_DEADLINE_MS = 120_000;
const SWITCH_PORT = 9090;
/** Stops at the first number, because a server without Metaspace may never finish its response. */
const UNTIL_NUMBER = 'while IFS= read -r line || [[ $line ]]; do echo "$line"; [[ $line =~ ^[0-9]+$ ]] && break; done';

export interface Starvation {
  /** The process runs for this long at the end of each period. */
  readonly runsMs: number;
  readonly periodMs: number;
  readonly periods: number;
}

/** All methods take the instance ids of running hosts. Network faults are invisible on the host, and end with it. */
export interface Faults {
  /** Stops the member's process, including its heartbeats. The kernel still accepts connections. */
  hang(instanceId: string): Promise<void>;
  resume(instanceId: string): Promise<void>;
  /** The member's process gets the CPU only for a part of each period. Resolves when that is over, or the process has ended. */
  starve(instanceId: string, starvation: Starvation): Promise<void>;
  /** `kill -9`, after which the host's kernel closes the connections to the peers. */
  killProcess(instanceId: string): Promise<void>;

  /** Packets from and to the host vanish. */
  cutLink(instanceId: string): Promise<void>;
  restoreLink(instanceId: string): Promise<void>;
  /** Drops packets between two hosts or probers. All others still reach both. */
  partition(one: string, other: string): Promise<void>;
  heal(one: string, other: string): Promise<void>;
  /**
   * The share of packets lost in each direction, 0..1; 0 ends the fault. This is the only fault that needs iptables,
   * and no scenario uses it.
   */
  loss(instanceId: string, probability: number): Promise<void>;
  /** Bandwidth in each direction, in kbit/s; `null` ends it. */
  slowLink(instanceId: string, rateKbit: number | null): Promise<void>;

  /** Leaks class loaders until Metaspace is full, and for ever after. @returns when it was full or the JVM exited, in ms since the epoch */
  exhaustMetaspace(instanceId: string): Promise<number>;
  /** Leaks class loaders evenly, so that Metaspace is full after so long. @returns since when, in ms since the epoch */
  leak(instanceId: string, seconds: number): Promise<number>;
  /** Blocks partition threads permanently: the thread of one of the member's partitions, or all threads. */
  blockPartitionThreads(instanceId: string, which: 'one' | 'all'): Promise<void>;
  /** Fills the heap to this share (0..100) and keeps it. @returns used bytes */
  heapPressure(instanceId: string, percent: number): Promise<number>;
  /** Keeps so many objects alive that a full collection takes about this long. Needs a large heap, and pauses the member several times. */
  holdLiveData(instanceId: string, pauseMs: number): Promise<void>;
  /** Runs a full collection. @returns its duration in ms, by the JVM's own counters */
  collectGarbage(instanceId: string): Promise<number>;
  /** The application queries its database on every call and health check. `down` makes them fail; `stalled` makes them wait. */
  database(instanceId: string, state: 'down' | 'stalled' | 'up'): Promise<void>;
  /** The instance submits an entry processor that does not return, for a key that the member at `owner` owns. @returns its partition */
  poisonCall(instanceId: string, owner: string): Promise<number>;
  /** The instance keeps one key of the member at `owner` so busy that reads on its thread take up to 340 ms. @returns its partition */
  hotKey(instanceId: string, owner: string): Promise<number>;
  /** The instance keeps reading a map whose MapLoader queries the database on partition threads. */
  browse(instanceId: string): Promise<void>;
  /** Ends the three workloads above on this instance, including an entry processor that runs there. */
  endWorkloads(instanceId: string): Promise<void>;
}

export const createFaults = (network: Network, hypervisor: LabHypervisor): Faults => ({
  ...processFaults(hypervisor),
  ...networkFaults(network),
  ...switches(hypervisor),
});

/**
 * Runs a script on the host as the lab, which needs no agent.
 * @param lastsMs how long the script is expected to run
 * @throws Error with the script's output, when it fails.
 */
const onHost = async (hypervisor: LabHypervisor, instanceId: string, script: string, lastsMs = 0): Promise<string> => {
  const signal = AbortSignal.timeout(SWITCH_DEADLINE_MS + lastsMs);
  const { exitCode, stdout, stderr } = await hypervisor.exec(instanceId, script, signal);
  if (exitCode !== 0) throw new Error(`${instanceId}: exit code ${exitCode}: ${stderr}${stdout}`);
  return stdout;
};

type ProcessFaults = Pick<Faults, 'hang' | 'resume' | 'starve' | 'killProcess'>;

const processFaults = (hypervisor: LabHypervisor): ProcessFaults => {
  // `systemctl kill` would succeed when no member runs, and hide that the fault was not injected.
  const pid = 'pid=$(member-pid) && ((pid > 0)) || exit 1';
  const send = async (instanceId: string, script: string, lastsMs = 0): Promise<void> => {
    await onHost(hypervisor, instanceId, `${pid}; ${script}`, lastsMs);
  };
  return {
    // On a busy machine, the process takes a while to stop.
    hang: (instanceId) =>
      send(instanceId, 'kill -STOP $pid; until [[ $(</proc/$pid/status) == *State:?T* ]]; do sleep 0.02; done'),
    resume: (instanceId) => send(instanceId, 'kill -CONT $pid'),
    // The loop runs on the host, because starting a script for each signal would blur a turn of less than a second.
    starve: (instanceId, { runsMs, periodMs, periods }) =>
      send(
        instanceId,
        `for ((n = 0; n < ${periods}; n++)); do
           kill -STOP $pid || break; sleep ${(periodMs - runsMs) / 1_000}
           kill -CONT $pid || break; sleep ${runsMs / 1_000}
         done`,
        periods * periodMs,
      ),
    killProcess: (instanceId) => send(instanceId, 'kill -KILL $pid'),
  };
};

type NetworkFaults = Pick<Faults, 'cutLink' | 'restoreLink' | 'partition' | 'heal' | 'loss' | 'slowLink'>;

const networkFaults = (network: Network): NetworkFaults => {
  const lossy = new Map<string, number>();
  const near = (instanceId: string): string => network.link(instanceId).interface;
  const alone = (name: string): readonly NetworkPath[] => [{ from: name }, { to: name }];
  const between = (one: string, other: string): readonly NetworkPath[] => [
    { from: one, to: other },
    { from: other, to: one },
  ];
  const cut = async (ways: readonly NetworkPath[]): Promise<void> => {
    for (const way of ways) await network.cut(way);
  };
  const mend = async (ways: readonly NetworkPath[]): Promise<void> => {
    for (const way of ways) await network.mend(way);
  };
  /** Matches by interface, because an address can be reused and an interface never is. */
  const lose = async (change: '-A' | '-D', name: string, probability: number): Promise<void> => {
    const chance = ['-m', 'statistic', '--mode', 'random', '--probability', `${probability}`];
    for (const direction of ['-i', '-o']) {
      const match = [direction, near(name), ...chance];
      await mustRun('iptables', ['-w', change, 'FORWARD', ...match, '-j', 'DROP']);
    }
  };
  return {
    cutLink: async (instanceId) => await cut(alone(instanceId)),
    restoreLink: async (instanceId) => await mend(alone(instanceId)),
    partition: async (one, other) => await cut(between(one, other)),
    heal: async (one, other) => await mend(between(one, other)),
    async loss(instanceId, probability) {
      const before = lossy.get(near(instanceId)) ?? 0;
      if (before > 0) await lose('-D', instanceId, before);
      if (probability > 0) await lose('-A', instanceId, probability);
      lossy.set(near(instanceId), probability);
    },
    async slowLink(instanceId, rateKbit) {
      const shape =
        rateKbit === null
          ? ['del']
          : // A burst of a full packet and some; packets wait up to 400 ms, then they are dropped.
            ['replace', 'tbf', 'rate', `${rateKbit}kbit`, 'burst', '16kb', 'latency', '400ms'];
      await shapeLink(near(instanceId), shape, []);
      await shapeLink('eth0', shape, ['-n', instanceId]);
    },
  };
};

const shapeLink = async (
  device: string,
  [change = '', ...shape]: readonly string[],
  where: readonly string[],
): Promise<void> => {
  await mustRun('tc', [...where, 'qdisc', change, 'dev', device, 'root', ...shape]);
};

type Switches = Pick<
  Faults,
  | 'exhaustMetaspace'
  | 'leak'
  | 'blockPartitionThreads'
  | 'heapPressure'
  | 'holdLiveData'
  | 'collectGarbage'
  | 'database'
  | 'poisonCall'
  | 'hotKey'
  | 'browse'
  | 'endWorkloads'
>;

const switches = (hypervisor: LabHypervisor): Switches => {
  /** Calls the API server's fault switches, which listen only on the host's loopback interface. */
  const ask = async (instanceId: string, path: string): Promise<string> =>
    await onHost(
      hypervisor,
      instanceId,
      `exec 5<>/dev/tcp/127.0.0.1/${SWITCH_PORT}
       printf 'POST ${path} HTTP/1.0\\r\\nContent-Length: 0\\r\\n\\r\\n' >&5
       ${UNTIL_NUMBER} <&5
       true`,
    );
  const flip = async (instanceId: string, path: string): Promise<number> =>
    numberIn(await ask(instanceId, path), `${instanceId}: ${path}`);
  return {
    async exhaustMetaspace(instanceId) {
      const answer = await ask(instanceId, '/metaspace');
      // With ExitOnOutOfMemoryError the JVM exits before it can report when Metaspace was full.
      return answer.trimEnd().endsWith('leaking') ? Date.now() : numberIn(answer, `${instanceId}: /metaspace`);
    },
    leak: (instanceId, seconds) => flip(instanceId, `/leak?${seconds}`),
    async blockPartitionThreads(instanceId, which) {
      await flip(instanceId, `/partition-threads/${which}`);
    },
    heapPressure: (instanceId, percent) => flip(instanceId, `/heap?${percent}`),
    async holdLiveData(instanceId, pauseMs) {
      await flip(instanceId, `/live-data?${pauseMs}`);
    },
    collectGarbage: (instanceId) => flip(instanceId, '/collect'),
    async database(instanceId, state) {
      await flip(instanceId, `/database/${state}`);
    },
    poisonCall: (instanceId, owner) => flip(instanceId, `/workload/poison?${owner}`),
    hotKey: (instanceId, owner) => flip(instanceId, `/workload/hot-key?${owner}`),
    async browse(instanceId) {
      await flip(instanceId, '/workload/browse');
    },
    async endWorkloads(instanceId) {
      await flip(instanceId, '/workload/end');
    },
  };
};

/** @throws Error when the answer of a fault switch has no line with a number. */
const numberIn = (answer: string, asked: string): number => {
  const number = /^\d+$/m.exec(answer)?.[0];
  if (number === undefined) throw new Error(`${asked}: ${answer || 'no answer'}`);
  return Number(number);
};
