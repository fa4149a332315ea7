/** Injects faults into a host: its process, its network, or its API server. */
import { mustRun } from '../namespaces/command.ts';
import type { Network, NetworkPath } from '../namespaces/network.ts';
import type { LabHypervisor } from './hypervisor.ts';

/**
 * The timeout for injecting a fault. Filling Metaspace usually takes 1 to 3 s, but took over 30 s when two servers did
 * it at once on a busy machine.
 */
const SWITCH_DEADLINE_MS = 120_000;
const SWITCH_PORT = 9090;
/** The file with the pid of bin/pause. */
const TRACER = '/run/lab/tracer';
/**
 * A shell loop that copies a response up to the first line that is a number. It stops there because a server that is
 * out of Metaspace may never finish its response.
 */
const UNTIL_NUMBER = 'while IFS= read -r line || [[ $line ]]; do echo "$line"; [[ $line =~ ^[0-9]+$ ]] && break; done';

export interface Starvation {
  /** The process runs for this long at the end of each period. */
  readonly runsMs: number;
  readonly periodMs: number;
  readonly periods: number;
}

/** All methods take the instance ids of running hosts. Network faults are invisible on the host, and end with it. */
export interface Faults {
  /**
   * Freezes the member's process with SIGSTOP, so that its heartbeats stop too. The kernel still accepts connections.
   */
  hang(instanceId: string): Promise<void>;
  resume(instanceId: string): Promise<void>;
  /**
   * Like `hang`, but its end sends no SIGCONT, as after a long garbage collection. A quarantine therefore outlasts it.
   * The host sees a traced process, which the profile `fast` spares.
   */
  pause(instanceId: string): Promise<void>;
  /** Does nothing to a member that is not paused. */
  unpause(instanceId: string): Promise<void>;
  /**
   * Lets the member's process run for only part of each period. Resolves after the last period, or when the process
   * exits.
   */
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
   * The share of packets lost in each direction, 0..1; 0 ends the fault. It also takes a prober's name. This is the
   * only fault that needs iptables (`Scenario.losesPackets`).
   */
  loss(instanceId: string, probability: number): Promise<void>;
  /** Limits the bandwidth in each direction, in kbit/s. `null` removes the limit. */
  slowLink(instanceId: string, rateKbit: number | null): Promise<void>;

  /**
   * Leaks class loaders until Metaspace is full, and keeps it full.
   * @returns the time at which Metaspace was full or the JVM exited, in ms since the epoch
   */
  exhaustMetaspace(instanceId: string): Promise<number>;
  /**
   * Leaks class loaders at a steady rate, so that Metaspace is full after `seconds`.
   * @returns the time at which the leak began, in ms since the epoch
   */
  leak(instanceId: string, seconds: number): Promise<number>;
  /**
   * Stops all of the JVM's threads but one, which keeps a core busy for many minutes.
   * @returns the time at which the stall begins, in ms since the epoch
   */
  stallSafepoint(instanceId: string): Promise<number>;
  /** Blocks partition threads permanently: the thread of one of the member's partitions, or all threads. */
  blockPartitionThreads(instanceId: string, which: 'one' | 'all'): Promise<void>;
  /** Fills the heap to this share (0..100) and keeps it. @returns used bytes */
  heapPressure(instanceId: string, percent: number): Promise<number>;
  /**
   * Allocates enough live objects that a full garbage collection takes about `pauseMs`. This needs a large heap, and
   * pauses the member several times.
   */
  holdLiveData(instanceId: string, pauseMs: number): Promise<void>;
  /** Runs a full collection. @returns its duration in ms, by the JVM's own counters */
  collectGarbage(instanceId: string): Promise<number>;
  /** Begins a full collection in every period, until the process ends. @returns the time of the first */
  collectRepeatedly(instanceId: string, periodMs: number): Promise<number>;
  /** Adds map entries of 20 KB that never expire. */
  addData(instanceId: string, entries: number): Promise<void>;
  /** Adds such entries until this member's old generation is this full (0..100). @returns their number */
  fillWithData(instanceId: string, percent: number): Promise<number>;
  /** With `down`, every new process of the plain API server on this host exits before it joins. */
  databaseAtStartup(instanceId: string, state: 'down' | 'up'): Promise<void>;
  /**
   * The application queries its database on every call and health check. `down` makes them fail; `stalled` makes them
   * wait. The state ends with the process.
   */
  database(instanceId: string, state: 'down' | 'stalled' | 'up'): Promise<void>;
  /** With `--app spring`: every request needs the server's one worker for this long, and waits for it in one queue. */
  work(instanceId: string, ms: number): Promise<number>;
  /** With `--app spring`: the readiness page passes after this delay. */
  slowPage(instanceId: string, ms: number): Promise<number>;
  /** With `--app spring`: the readiness page answers 503 until the process ends, while users are served. */
  closePage(instanceId: string): Promise<number>;
  /**
   * Makes the instance submit an entry processor that never returns, for a key owned by the member at `owner`.
   * @returns the key's partition
   */
  poisonCall(instanceId: string, owner: string): Promise<number>;
  /**
   * Makes the instance overload one key of the member at `owner`, so that reads on the same partition thread take up to
   * 340 ms.
   * @returns the key's partition
   */
  hotKey(instanceId: string, owner: string): Promise<number>;
  /** The instance keeps reading a map whose MapLoader queries the database on partition threads. */
  browse(instanceId: string): Promise<void>;
  /**
   * Ends the `poisonCall`, `hotKey` and `browse` workloads on this instance, including an entry processor that runs
   * there.
   */
  endWorkloads(instanceId: string): Promise<void>;
}

export const createFaults = (network: Network, hypervisor: LabHypervisor): Faults => ({
  ...processFaults(hypervisor),
  ...networkFaults(network),
  ...switches(hypervisor),
});

/**
 * Runs a script directly on the host, without the SSM agent.
 * @param lastsMs how long the script is expected to run
 * @throws Error with the script's output, when it fails.
 */
const onHost = async (hypervisor: LabHypervisor, instanceId: string, script: string, lastsMs = 0): Promise<string> => {
  const signal = AbortSignal.timeout(SWITCH_DEADLINE_MS + lastsMs);
  const { exitCode, stdout, stderr } = await hypervisor.exec(instanceId, script, signal);
  if (exitCode !== 0) throw new Error(`${instanceId}: exit code ${exitCode}: ${stderr}${stdout}`);
  return stdout;
};

type ProcessFaults = Pick<
  Faults,
  'hang' | 'resume' | 'pause' | 'unpause' | 'starve' | 'killProcess' | 'databaseAtStartup'
>;

const processFaults = (hypervisor: LabHypervisor): ProcessFaults => {
  // The script looks up the pid and fails without one. `systemctl kill` would succeed when no member runs, and so hide
  // that the fault was not injected.
  const pid = 'pid=$(member-pid) && ((pid > 0)) || { echo no member runs >&2; exit 1; }';
  const send = async (instanceId: string, script: string, lastsMs = 0): Promise<void> => {
    await onHost(hypervisor, instanceId, `${pid}; ${script}`, lastsMs);
  };
  return {
    // The script waits for the stopped state, because SIGSTOP can take a while to take effect on a busy machine.
    hang: (instanceId) =>
      send(instanceId, 'kill -STOP $pid; until [[ $(</proc/$pid/status) == *State:?T* ]]; do sleep 0.02; done'),
    resume: (instanceId) => send(instanceId, 'kill -CONT $pid'),
    pause: (instanceId) =>
      send(
        instanceId,
        `read -r tracer < <(exec setsid pause $pid 2>>/proc/1/fd/2 </dev/null) && echo $tracer >${TRACER}`,
      ),
    async unpause(instanceId) {
      await onHost(hypervisor, instanceId, `[[ ! -e ${TRACER} ]] || kill -KILL $(<${TRACER}); rm -f ${TRACER}`);
    },
    // The loop runs on the host, because starting a script for each signal is too slow to time intervals of less than a
    // second.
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
    async databaseAtStartup(instanceId, state) {
      await onHost(hypervisor, instanceId, `${state === 'down' ? 'touch' : 'rm -f'} /run/lab/disk/database-down`);
    },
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
  /**
   * Adds or deletes the iptables rules for packet loss. They match by interface, because addresses are reused and
   * interface names are not.
   */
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
  | 'stallSafepoint'
  | 'blockPartitionThreads'
  | 'heapPressure'
  | 'holdLiveData'
  | 'collectGarbage'
  | 'collectRepeatedly'
  | 'addData'
  | 'fillWithData'
  | 'database'
  | 'work'
  | 'slowPage'
  | 'closePage'
  | 'poisonCall'
  | 'hotKey'
  | 'browse'
  | 'endWorkloads'
>;

const switches = (hypervisor: LabHypervisor): Switches => {
  /** Calls one of the API server's fault injection endpoints, which listen only on the host's loopback interface. */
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
    stallSafepoint: (instanceId) => flip(instanceId, '/safepoint-stall'),
    async blockPartitionThreads(instanceId, which) {
      await flip(instanceId, `/partition-threads/${which}`);
    },
    heapPressure: (instanceId, percent) => flip(instanceId, `/heap?${percent}`),
    async holdLiveData(instanceId, pauseMs) {
      await flip(instanceId, `/live-data?${pauseMs}`);
    },
    collectGarbage: (instanceId) => flip(instanceId, '/collect'),
    collectRepeatedly: (instanceId, periodMs) => flip(instanceId, `/repeat-collections?${periodMs}`),
    async addData(instanceId, entries) {
      await flip(instanceId, `/data/add?${entries}`);
    },
    fillWithData: (instanceId, percent) => flip(instanceId, `/data/fill?${percent}`),
    async database(instanceId, state) {
      await flip(instanceId, `/database/${state}`);
    },
    work: (instanceId, ms) => flip(instanceId, `/work?${ms}`),
    slowPage: (instanceId, ms) => flip(instanceId, `/page/slow?${ms}`),
    closePage: (instanceId) => flip(instanceId, '/page/close'),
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

/** @throws Error when the response of a fault injection endpoint has no line that is a number. */
const numberIn = (answer: string, asked: string): number => {
  const number = /^\d+$/m.exec(answer)?.[0];
  if (number === undefined) throw new Error(`${asked}: ${answer || 'no answer'}`);
  return Number(number);
};
