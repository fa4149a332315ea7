/** The faults, commands and endings that most failover stories share. */
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import type { FailoverPhase } from '../../../src/core/model/stored/failover.ts';
import { command, event, FAULTS, once } from '../stories/faults.ts';
import type { Played } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';

const { hang, crash } = FAULTS;

export const TWO_HANG = [hang(2), hang(3)];
export const ALL_HANG = [hang(1), hang(2), hang(3)];
export const ALL_CRASH = [crash(1), crash(2), crash(3)];

/** Hazelcast's default heartbeat timeout: hung members are dropped when the wait for a last copy ends. */
export const DROPS_HUNG = { heartbeatMs: 60_000 } as const;
/** Each of three members holds every entry, so a failover may kill two of them and retire their group. */
export const FULL_COPIES = { backupCount: 2 } as const;
/** A rate limit that blocks every quarantine, but no failover. Failed members then stay in the cluster, and can wake. */
export const NO_QUARANTINES = { fleetKillsMax: 0 } as const;

export const switchover = command('move');
export const abort = command('abort');
export const ABORTED = 'aborted by ops: test';

/** Spread into a fault that begins at once and never ends. */
export const FOR_GOOD = { at: at(), lastsMs: Infinity } as const;

/** The standby forms a cluster, but answers no verification request. */
export const MUTE_STANDBY: Trouble = { ...FOR_GOOD, what: 'application', seenBy: 'probers', side: 'green' };

export const recovers = (side: GroupColor, atS: number): Trouble =>
  event(atS, ({ truth }) => truth.groups[side].heal(truth.nowMs));

/** Injects the faults as soon as the load balancer sends users to the standby. */
export const onceSwitched = (...troubles: readonly Trouble[]): Trouble =>
  once(({ truth }) => truth.active === 'green', ...troubles);

/** What `endingOf` returns when three members of one group serve, and no temporary change is left. */
export const ON_BLUE = { active: 'blue', serving: 3, left: [] };
export const ON_GREEN = { ...ON_BLUE, active: 'green' };
/** The same after a failover that keeps the old group. */
export const BLUE_KEPT = { ...ON_GREEN, left: ['processes are suspended', 'both groups run'] };

/** How long the failover stayed in a phase, in whole minutes. */
export const minutesIn = ({ reports }: Played, phase: FailoverPhase): number => {
  const times = reports.filter(({ failover }) => failover?.phase === phase).map(({ atMs }) => atMs);
  return Math.round((times.at(-1)! - times[0]!) / 60_000);
};

export const REBUILD_PHASES = ['replace', 'form', 'settle'];

/** Somebody deletes the group, which ends its instances. */
export const deleted = (side: GroupColor): readonly Trouble[] => [
  { ...FOR_GOOD, what: 'groupDeleted', side },
  event(0, ({ truth }) => {
    truth.groups[side].scale(0, 0, truth.nowMs);
    truth.groups[side].suspended = [];
  }),
];
