/** The faults of hosts/faults.ts that a drill offers, by the name of their command. */
import type { Faults } from '../hosts/faults.ts';

type Step = (faults: Faults, instanceId: string) => Promise<unknown>;

export interface DrillFault {
  readonly description: string;
  readonly inject: Step;
  /** The command that ends the fault. */
  readonly endedBy?: string;
  /** The fault would wait for minutes on a member that is already stopped. */
  readonly needsResponse?: true;
  /** The application itself injects the fault. */
  readonly needsSwitch?: true;
}

export const DRILL_FAULTS: Readonly<Record<string, DrillFault>> = {
  hang: {
    description: 'suspend the JVM with SIGSTOP',
    inject: (faults, id) => faults.hang(id),
    endedBy: 'resume',
    needsResponse: true,
  },
  pause: {
    description: 'stop the JVM as a long garbage collection does',
    inject: (faults, id) => faults.pause(id),
    endedBy: 'resume',
    needsResponse: true,
  },
  resume: {
    description: 'end a hang or a pause',
    inject: async (faults, id) => {
      await faults.unpause(id);
      await faults.resume(id);
    },
  },
  block: {
    description: 'block all partition threads, until the JVM ends',
    inject: (faults, id) => faults.blockPartitionThreads(id, 'all'),
    needsResponse: true,
    needsSwitch: true,
  },
  metaspace: {
    description: 'fill Metaspace, until the JVM ends',
    inject: (faults, id) => faults.exhaustMetaspace(id),
    needsResponse: true,
    needsSwitch: true,
  },
  crash: { description: 'kill the JVM with SIGKILL', inject: (faults, id) => faults.killProcess(id) },
  disconnect: {
    description: "drop all of the host's packets",
    inject: (faults, id) => faults.cutLink(id),
    endedBy: 'reconnect',
  },
  reconnect: { description: "restore the host's network", inject: (faults, id) => faults.restoreLink(id) },
};
