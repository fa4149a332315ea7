/** Evaluates what infra/host/check-host.sh reports: whether kill, quarantine, stop and fence would pass their preconditions. */

import { agentErrorIn, remedyForAgentError } from '../../aws/ssm/script-failure.ts';
import type { Fleet } from '../../config/fleet.ts';
import { seconds } from '../../core/seconds.ts';
import { shell } from '../../core/shell.ts';
import { readHostText } from '../audit/host-text.ts';
import type { HostReply } from '../aws/host-check.ts';
import { REDEPLOY } from '../fixes.ts';
import { type Check, failed, notChecked, outOfReach, warning } from '../report.ts';
import { areWatchdogsRead, WATCHDOGS_UNREAD_REASON, watchdogsOn } from './watchdogs.ts';

/**
 * How far a host's clock may be off before it is reported as wrong. Synchronized clocks differ by only milliseconds.
 */
const CLOCK_TOLERANCE_MS = 1_000;

const CLOCK_FIX = 'synchronise the clock with the Amazon Time Sync Service (chrony)';
export const AGENT_FIX =
  'start amazon-ssm-agent on the host, attach AmazonSSMManagedInstanceCore to its role, and let it reach the SSM endpoints';

/** The fix for each precondition that the script reports as `NAME=ok` or `NAME=reason`. */
const PRECONDITIONS = {
  tools: 'install coreutils, util-linux and iproute2 in the image',
  identity: 'update the SSM agent, and do not copy its state or that of cloud-init into the image',
  disk: 'free space in /run or /var/lib, and let root own the folder quorate there',
  unit: `set member.service to the unit that runs the member and nothing else, or remove it if there is none, ${REDEPLOY}`,
  process: `set member.port and member.service to those of the running member, ${REDEPLOY}`,
  control: 'run the member in a way that Quorate can control (docs/deploy.md, "Hosts")',
  fence: 'install iproute2, and nftables or iptables, in the image',
  quarantine: 'install nftables or iptables in the image, and use a kernel with CONFIG_INET_DIAG_DESTROY',
} as const;

export interface HostResult {
  /** The problems' details do not name the host. */
  readonly problems: readonly Check[];
  /** Findings that do not keep Quorate from acting, and so do not change the verdict. */
  readonly warnings: readonly Check[];
  /** From sending the command until the script ran, by the host's clock; `null`: the host did not report it. */
  readonly delayMs: number | null;
  /**
   * Describes what runs the member (a systemd unit, a container or a plain process) and whether Quorate can start it
   * again. `null` if the host did not report it.
   */
  readonly owner: string | null;
}

export const evaluateHost = (fleet: Fleet, reply: HostReply): HostResult => {
  const { instanceId, output, sentAtMs } = reply;
  // Append a line break so that the last line is kept. This output does not end with `done`, so `readHostText` takes it
  // for truncated and drops whatever follows the last line break.
  const { settings, failure } = readHostText(instanceId, `${output}\n`);
  if (settings['now'] === undefined) {
    return { problems: [scriptProblem(reply, failure)], warnings: [], delayMs: null, owner: null };
  }
  const problems = Object.entries(PRECONDITIONS).flatMap(([id, fix]) => {
    const reported = settings[id] ?? 'unknown';
    if (reported === 'ok') return [];
    return reported === 'unknown'
      ? [notChecked(id, `could not complete the ${id} check`)]
      : [failed(id, reported.replace(/^(failed|refused): /, ''), fix)];
  });
  const hostNowMs = Number(settings['now']);
  return {
    problems: [...timingProblems(fleet, reply, hostNowMs), ...problems, ...restartProblems(fleet, settings)],
    warnings: [...unitWarnings(fleet, settings), ...watchdogWarnings(settings)],
    delayMs: hostNowMs - sentAtMs,
    owner: describeOwner(fleet, settings),
  };
};

const scriptProblem = ({ output, status }: HostReply, failure: string | null): Check => {
  if (output === '') return failed('agent', `did not run the SSM command in time (${status})`, AGENT_FIX);
  const error = failure ?? agentErrorIn(output) ?? `SSM status ${status}`;
  const fix = remedyForAgentError(error) ?? "read the command's output in Systems Manager, under Run Command";
  return failed('script', `cannot run the script: ${error}`, fix);
};

/**
 * If the fleets file turns `policy.restart` on, checks that the host can start the member again. If the host found no member, or found it
 * in another unit than `member.service`, another check has already failed, and this one is reported as not checked.
 */
const restartProblems = (
  { policy }: Fleet,
  { owner = '', unit = 'ok', restart }: Readonly<Record<string, string>>,
): readonly Check[] => {
  if (policy.restart !== true || policy.restartFollowsHosts === true || restart === 'yes') return [];
  if (owner === '' || unit !== 'ok' || restart === undefined)
    return [notChecked('restart', 'could not tell whether the member can be started again')];
  const restartFix =
    owner === 'unit'
      ? 'remove RefuseManualStart from the unit'
      : 'run the member as a systemd unit, or in a container without --rm';
  const off = policy.witnessedToleranceMs === undefined ? 'set policy.restart: false' : 'choose profile balanced';
  const detail = 'cannot start the member again, so each restart fails and delays the replacement';
  return [failed('restart', detail, `${restartFix}; or ${off}, ${REDEPLOY}`)];
};

const unitWarnings = (
  { member: { service } }: Fleet,
  { boot, tracked }: Readonly<Record<string, string>>,
): readonly Check[] => {
  const unit = service ?? '';
  const install = boot === 'static' ? 'add WantedBy=multi-user.target to its [Install] section, then ' : '';
  const notEnabled = `unit ${unit} is not enabled, so it stays down after a reboot until Quorate starts it`;
  const notTracked = `unit ${unit} stays active when its JVM has ended, so a member that crashes stays down until its grace period has ended`;
  return [
    (boot === 'disabled' || boot === 'static') && {
      ...warning('unit-enabled', notEnabled),
      fix: `${install}enable the unit on each host, and in the image or the user data`,
      commands: [shell`systemctl enable ${unit}`],
    },
    tracked === 'no' && {
      ...warning('unit-tracked', notTracked),
      fix: 'run the JVM as the main process of the unit: Type=simple, without RemainAfterExit',
    },
  ].filter((check) => check !== false);
};

/** An unread watchdog does not change the verdict either, because a watchdog that was found would not. */
const watchdogWarnings = (settings: Readonly<Record<string, string>>): readonly Check[] => [
  ...watchdogsOn(settings).map(({ id, found, risk, remedy }) => ({ ...warning(id, `${found}. ${risk}`), fix: remedy })),
  ...(areWatchdogsRead(settings)
    ? []
    : [outOfReach('watchdog', `could not rule out a local watchdog: ${WATCHDOGS_UNREAD_REASON}`)]),
];

const describeOwner = ({ member }: Fleet, { owner = '', restart }: Readonly<Record<string, string>>): string | null => {
  const names = new Map([
    ['unit', `unit ${member.service}`],
    ['docker', 'a Docker container'],
    ['podman', 'a Podman container'],
    ['process', 'a process without a unit or container'],
  ]);
  const name = names.get(owner);
  if (name === undefined) return null;
  return restart === 'yes'
    ? `${name}, which can be killed, stopped and started`
    : `${name}, which can be killed and stopped, but not started again`;
};

/**
 * Checks the host's clock and SSM's delivery time. The script ran after the command was sent and before the reply
 * arrived, so a host time outside that interval proves that the host's clock is wrong.
 */
const timingProblems = (
  { policy }: Fleet,
  { sentAtMs, repliedAtMs }: HostReply,
  hostNowMs: number,
): readonly Check[] => {
  if (!Number.isFinite(hostNowMs)) return [failed('clock', 'cannot read its clock', CLOCK_FIX)];
  if (hostNowMs > repliedAtMs + CLOCK_TOLERANCE_MS) {
    const detail = `clock is at least ${seconds(hostNowMs - repliedAtMs)} ahead, so commands expire early`;
    return [failed('clock', detail, CLOCK_FIX)];
  }
  if (hostNowMs < sentAtMs - CLOCK_TOLERANCE_MS) {
    const detail = `clock is at least ${seconds(sentAtMs - hostNowMs)} behind, so expired commands are accepted`;
    return [failed('clock', detail, CLOCK_FIX)];
  }
  // Add the time for collecting diagnostic evidence (`captureMs`), because the kill script checks its deadline again
  // after that step.
  const neededMs = hostNowMs - sentAtMs + policy.captureMs;
  if (neededMs <= policy.killDeadlineMs) return [];
  const detail = `SSM delivered after ${seconds(hostNowMs - sentAtMs)}, too late for a kill that expires after ${seconds(policy.killDeadlineMs)}`;
  const fix = `set policy.killDeadline to ${Math.ceil((2 * neededMs) / 1_000)}s, ${REDEPLOY}; or check the host's load and its route to ssmmessages`;
  return [failed('ssm-delay', detail, fix)];
};
