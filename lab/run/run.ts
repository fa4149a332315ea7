/** One run of a scenario: what is asked for, what it hears while it lasts, what became of it. */
import type { AppName, SessionFormat } from '../apps/apps.ts';
import type { Pace } from '../aws/pace.ts';
import type { HostKind } from '../hosts/kinds.ts';
import type { ScenarioResult } from '../measure/result.ts';
import type { Story } from '../report/story.ts';
import type { Cast, Scenario } from '../scenarios/scenario.ts';
import type { Call } from '../traffic/clients/call.ts';
import type { Conditions } from './conditions.ts';
import type { Controller } from './controllers.ts';
import type { TickLine } from './stage/controller-log.ts';
import type { Newcomer } from './stage/newcomers.ts';

export interface PlayOptions {
  readonly controller: Controller;
  readonly profile: ScenarioResult['profile'];
  readonly heartbeatS: number;
  readonly ssmDelayMs: number;
  /** Auto Scaling replaces what the load balancer finds unhealthy, also where neither scenario nor controller say so. */
  readonly hasElbChecks?: boolean;
  /** Members as Hazelcast sets them up: with their REST API off. */
  readonly isRestOff?: boolean;
  /** Members and their units have the settings of tuning.ts. */
  readonly isTuned?: boolean;
  /** Members have Hazelcast's ICMP failure detector. */
  readonly hasIcmp?: boolean;
  /** `false`: the package was built without `policy.restart`. */
  readonly restart?: boolean;
  /** The story tells only turning points. */
  readonly isBrief?: boolean;
  /** The plain API server when absent. */
  readonly app?: AppName;
  /** A systemd unit when absent. */
  readonly host?: HostKind;
  /** BINARY when absent. */
  readonly sessionFormat?: SessionFormat;
  readonly seed: number;
  /** How long a run without Quorate is watched after the fault. */
  readonly offCapMs: number;
  /**
   * Makes runs comparable: with any controller, the run lasts exactly this long after the fault and its `latentMs`. Users do not
   * log out by themselves, because a long outage would otherwise end with fewer sessions left to lose.
   */
  readonly watchMs?: number;
  /** Ends such a run sooner, once the fleet has been settled for this long (settled.ts). */
  readonly settleMs?: number;
  /** The run lasts until the incident is closed and recorded. The target groups drain for this long, in s. */
  readonly toTheEnd?: { readonly drainS: number };
  readonly logs: string;
  /** How soon EC2 and Auto Scaling act; AWS's pace where nothing else is said. */
  readonly pace?: Partial<Pace>;
  /** Absent: hosts start and the load balancer obeys at once. */
  readonly conditions?: Conditions;
  /** Folder with the template and the bundles of what is deployed; `null`: nothing is. */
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

export interface Outcome {
  readonly cast: Cast;
  readonly faultAtMs: number;
  /** Since when each victim is sick, by instance id. */
  readonly faults: Readonly<Record<string, number>>;
  /** Sessions of which a live member held a copy after the fault; `null`: no member was asked. */
  readonly copies: ReadonlySet<string> | null;
  readonly endedAtMs: number;
  readonly recoveredAtMs: number | null;
  /** Instances launched since the fault, by id. */
  readonly launched: readonly string[];
  /** The one of them that worked first. */
  readonly newcomer: Newcomer | null;
}
