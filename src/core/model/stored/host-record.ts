/** The stored record of what a member's host has reported, and of the member's outage. It is part of the state row. */
import * as v from 'valibot';
import { Address, InstanceId } from '../observed/identity.ts';
import { type DataOf, OptionalTrue } from './fields.ts';

const Ms = v.number();

/** A host's report on the member's service, with the values of infra/host/ask-host.sh. */
const HostReport = v.looseObject({
  askedAtMs: Ms,
  service: v.string(),
  /** When the running process started; `null`: no process runs, or the host did not say. */
  startedAtMs: v.nullable(Ms),
  isStopping: OptionalTrue,
  /** The service is `inactive` because of Quorate's own kill or stop, and nothing has started it since. */
  isOwnStop: OptionalTrue,
  /** The service is reported as `inactive` because its owner cannot tell whether it was stopped or has crashed. */
  isUnsure: OptionalTrue,
  /** The service is `inactive` because nothing has started it since the host booted, and no earlier stop is known. */
  isUnstarted: OptionalTrue,
  /** The service is `inactive` because its process ended without an error. That is how some operators stop a member. */
  hasExited: OptionalTrue,
  /** The member's unit or container listens on this port, and not on the one that the query named. */
  port: v.exactOptional(v.number()),
});
export type HostReport = DataOf<typeof HostReport>;

/** One failure of a member, from its first failed probe until it is healthy again. */
const HostOutage = v.looseObject({
  sinceMs: Ms,
  /** What the probes find at the member's port: `open`, `closed` or `unreachable`. */
  port: v.string(),
  /** The process that failed is gone or may be, and another one may be starting. */
  mayRestart: v.boolean(),
  /** The host was unreachable at some time during the outage. */
  wasUnreachable: v.boolean(),
  /** Quorate has asked the host to kill the member, and has seen no new process since. */
  wasKilled: v.boolean(),
  /**
   * The time of the last service start, reboot, `quorate pause` or gap in observation. A host report from before this
   * time is outdated.
   */
  changedAtMs: Ms,
  /**
   * When the Hazelcast master was last seen failing. Only the master drops and admits members, so member lists do not
   * change while it fails. The field is absent if the master has not failed, or if this member is the master.
   */
  masterFailedAtMs: v.exactOptional(Ms),
  /** When the startup grace began. */
  graceFromMs: Ms,
  /** The host's start, and the start of a new process, have renewed the grace. Each does so once, or a loop would never end. */
  hasHostStarted: OptionalTrue,
  hasProcessStarted: OptionalTrue,
  /** Somebody has stopped the service, and it has not run since. The host itself forgets that when it reboots. */
  wasStopped: OptionalTrue,
});
export type HostOutage = DataOf<typeof HostOutage>;

/** How a process ended, from its host's journal: by a `signal`, or with an exit `status`. `atMs` is by the host's clock. */
export const ProcessEnd = v.looseObject({
  atMs: Ms,
  signal: v.exactOptional(v.number()),
  status: v.exactOptional(v.number()),
});
export type ProcessEnd = DataOf<typeof ProcessEnd>;

/** One host's pending query, its last report, and the outage of its member (diagnosis/host-reports.ts). */
export const HostRecord = v.looseObject({
  instanceId: InstanceId,
  address: Address,
  askedAtMs: v.number(),
  /** The SSM command id, while the query is pending. */
  commandId: v.nullable(v.string()),
  /** The member's JVM has no memory left. */
  isExhausted: v.boolean(),
  report: v.exactOptional(HostReport),
  outage: v.exactOptional(HostOutage),
  /** How often the member's owner had restarted it by itself at the last answer (diagnosis/exits.ts). */
  restartCount: v.exactOptional(v.number()),
  /** The last exit after which the unit restarted by itself, or failed. No decision reads it (alerting/outside-exits.ts). */
  lastExit: v.exactOptional(ProcessEnd),
  /**
   * The deadline of the last kill command. It is remembered because the member may recover first, and still be killed
   * when the host runs the command.
   */
  killDeadlineMs: v.exactOptional(Ms),
});
export type HostRecord = DataOf<typeof HostRecord>;

/** A confirmed exit, kept for a day (alerting/repeated-exits.ts). */
export const Crash = v.looseObject({ instanceId: InstanceId, ...ProcessEnd.entries });
export type Crash = DataOf<typeof Crash>;

/** The end of a member's process (diagnosis/exits.ts). `isConfirmed`: its host has reported that nobody requested it. */
export const Exit = v.looseObject({ instanceId: InstanceId, atMs: Ms, isConfirmed: OptionalTrue });
export type Exit = DataOf<typeof Exit>;
