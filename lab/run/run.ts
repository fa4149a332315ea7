/** One run of a scenario: its options, what it collects while it lasts, and its outcome. */
import type { AppName, SessionFormat } from '../apps/apps.ts';
import type { Pace } from '../aws/pace.ts';
import type { HostKind } from '../hosts/kinds.ts';
import type { Tuning } from '../hosts/tuning.ts';
import type { WatchdogName } from '../hosts/watchdog.ts';
import type { SessionBits } from '../measure/bulk-sessions.ts';
import type { ScenarioResult } from '../measure/result.ts';
import type { Story } from '../report/story.ts';
import type { Cast, Scenario } from '../scenarios/scenario.ts';
import type { Call } from '../traffic/clients/call.ts';
import type { Conditions } from './conditions.ts';
import type { Controller } from './controllers.ts';
import type { TickLine } from './stage/controller-log.ts';
import type { Newcomer } from './stage/newcomers.ts';

export interface PlayOptions extends Tuning {
  readonly controller: Controller;
  readonly profile: ScenarioResult['profile'];
  readonly heartbeatS: number;
  readonly ssmDelayMs: number;
  /**
   * Auto Scaling replaces unhealthy load balancer targets, even if neither the scenario nor the controller asks for
   * that.
   */
  readonly hasElbChecks?: boolean;
  /** Members have their REST API off, which is Hazelcast's default. */
  readonly isRestOff?: boolean;
  /** Members have Hazelcast's ICMP failure detector. */
  readonly hasIcmp?: boolean;
  /** monit runs these checks on every host, beside the controller. */
  readonly watchdog?: WatchdogName;
  /** `false`: the package was built without `policy.restart`. */
  readonly restart?: boolean;
  /** Whether the printed timeline shows only the main events. */
  readonly isBrief?: boolean;
  /** The application that embeds the member. The default is the plain API server. */
  readonly app?: AppName;
  /** How the host runs the application. The default is a systemd unit. */
  readonly host?: HostKind;
  /** The in-memory format of the session map. The default is BINARY. */
  readonly sessionFormat?: SessionFormat;
  /** The number of sessions to load before the fault, beside those of the users. */
  readonly sessions?: number;
  readonly seed: number;
  /** When the fault is injected: from 0, as a health check of the victim begins, to 1. The default is any time. */
  readonly checkPhase?: number;
  /** How long a run without Quorate is watched after the fault, or how long a series of faults lasts. */
  readonly offCapMs: number;
  /**
   * Fixes the run's length, so that runs with different controllers are comparable: the run lasts this long after the
   * fault, plus the scenario's `latentMs`. Users do not log out voluntarily in such a run, because a long outage would
   * otherwise leave fewer sessions to lose.
   */
  readonly watchMs?: number;
  /** Ends a run with `watchMs` early, once the fleet has been stable for this long (settled.ts). */
  readonly settleMs?: number;
  /**
   * If set, the run lasts until Quorate has closed and recorded the incident. `drainS` is the target groups'
   * deregistration delay, in seconds.
   */
  readonly toTheEnd?: { readonly drainS: number };
  readonly logs: string;
  /** How soon EC2 and Auto Scaling act; defaults to AWS's timings. */
  readonly pace?: Partial<Pace>;
  /** Simulated production delays. If absent, hosts start and target registration changes take effect immediately. */
  readonly conditions?: Conditions;
  /** The folder with the template and function bundles to deploy, or `null` if nothing is deployed. */
  readonly build: string | null;
}

export interface Run {
  readonly scenario: Scenario;
  readonly options: PlayOptions;
  readonly story: Story;
  readonly startedAtMs: number;
  readonly calls: Call[];
  readonly ticks: TickLine[];
}

/** Whether Quorate runs with `policy.restart`. */
export const mayRestart = ({ scenario, options }: Run): boolean =>
  options.controller === 'on' && options.restart !== false && scenario.replaces !== true;

/** Whether Quorate can count three copies, and so restarts a hung majority and shortens its waits. */
export const restartsMajority = (run: Run): boolean => {
  const { scenario, options } = run;
  const isSet = options.isRecommended === true && mayRestart(run) && scenario.prefer === undefined;
  return isSet && scenario.restraint !== 'shadow' && scenario.line !== '2.6';
};

export interface Outcome {
  readonly cast: Cast;
  readonly faultAtMs: number;
  /** When each victim's fault began, by instance id. */
  readonly faults: Readonly<Record<string, number>>;
  /** Sessions of which a live member held a copy after the fault; `null`: no member was asked. */
  readonly copies: ReadonlySet<string> | null;
  /** The loaded sessions that must survive (inject-fault.ts). */
  readonly bulkCopies: readonly SessionBits[] | 'all';
  readonly endedAtMs: number;
  readonly recoveredAtMs: number | null;
  /** Since when all members have served without a break; `null`: they do not at the end. */
  readonly allServingAtMs: number | null;
  /** Instances launched since the fault, by id. */
  readonly launched: readonly string[];
  /** The launched instance that was healthy first. */
  readonly newcomer: Newcomer | null;
  /** What went wrong in the steps of a series. */
  readonly stepProblems?: readonly string[];
  /** The sum over the steps of a series. Only a step can tell which departure a restart belongs to. */
  readonly wronglyEvicted?: number;
}
