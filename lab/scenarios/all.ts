/** All scenarios, grouped by theme. */

import type { Line } from '../apps/release-lines.ts';
import { NEWEST } from '../apps/release-lines.ts';
import type { Tuning } from '../hosts/tuning.ts';
import type { PackageSpec } from '../setup/packages.ts';
import { BALANCERS } from './balancers.ts';
import { BLIPS } from './blips.ts';
import { BOUNDED_HARM, databaseStallsRestart, OVERLOADS, POISON_RESTARTS } from './bounded-harm.ts';
import { crashLoop } from './crash-loop.ts';
import { CUT_OFF } from './cut-off.ts';
import { FAILING_APPLICATIONS } from './degraded/applications.ts';
import { dataGrows } from './degraded/data-grows.ts';
import { DEGRADED_MEMBERS } from './degraded/members.ts';
import { ordinaryDay } from './degraded/ordinary-day.ts';
import { refreshBrokenApplication } from './degraded/refresh.ts';
import { TOLERATED } from './degraded/tolerated.ts';
import { DEPARTURES } from './departures.ts';
import { DISTURBED } from './disturbed.ts';
import { doctorFindsMistakes } from './doctor.ts';
import { DOORS } from './doors.ts';
import { ec2Terminates, ec2TerminatesSuspended } from './ec2-terminates.ts';
import { FAILOVER_SCENARIOS } from './failover.ts';
import { HOST } from './host.ts';
import { IMPACT } from './impact.ts';
import { INCIDENT } from './incident.ts';
import { LARGE } from './large.ts';
import { LAST_COPY } from './last-copy.ts';
import { LATE_SUCCESSORS } from './late-successors.ts';
import { loneMember } from './lone-member.ts';
import { longLife } from './long-life.ts';
import { NO_TRAFFIC_SCENARIOS } from './no-traffic.ts';
import { databaseDown } from './outage.ts';
import { PAGED } from './paged.ts';
import { QUARANTINE } from './quarantine.ts';
import { QUORUM } from './quorum.ts';
import { restartAll } from './restart-all.ts';
import { RESTARTED } from './restarted.ts';
import { RESTARTS } from './restarts.ts';
import type { Scenario, Theme } from './scenario.ts';
import { severalEvents } from './several-events.ts';
import { SINGLE_NODE } from './single-node.ts';
import { totalLossWithSnapshots } from './snapshots.ts';
import { SPARE } from './spare.ts';
import { SSM } from './ssm.ts';
import { TAKEN_OUT } from './taken-out.ts';
import { TOGETHER } from './together.ts';
import { unnamedMap } from './unnamed-map.ts';

const replacing = (scenarios: readonly Scenario[]): readonly Scenario[] =>
  scenarios.map((scenario) => ({ ...scenario, replaces: true }));

export const THEMES: readonly Theme[] = [
  { title: 'The original incident (Hazelcast 2.6)', scenarios: replacing(INCIDENT) },
  { title: 'One member fails', scenarios: [...SINGLE_NODE, loneMember] },
  { title: 'Several members fail', scenarios: replacing([...TOGETHER, ...LARGE]) },
  { title: 'A member restarts', scenarios: [...RESTARTS, ...RESTARTED, restartAll, crashLoop] },
  {
    title: 'Members respond, but requests fail',
    scenarios: [...DEGRADED_MEMBERS, ...FAILING_APPLICATIONS, refreshBrokenApplication, dataGrows, ordinaryDay],
  },
  { title: 'An operator removes an instance from the group', scenarios: replacing(TAKEN_OUT) },
  { title: 'A host fails or is retired', scenarios: [...HOST, ec2TerminatesSuspended] },
  { title: 'AWS takes instances away', scenarios: [...DEPARTURES, ...LATE_SUCCESSORS] },
  { title: 'Network partitions between members or probers', scenarios: replacing(CUT_OFF) },
  { title: 'SSM fails', scenarios: SSM },
  { title: 'AWS or the controller fails as well', scenarios: replacing(DISTURBED) },
  { title: 'The schedule is down: alarms and operator commands', scenarios: replacing(DOORS) },
  { title: 'Quorum loss and total loss', scenarios: [...QUORUM, totalLossWithSnapshots, ec2Terminates] },
  { title: 'Failover and switchover', scenarios: replacing([...FAILOVER_SCENARIOS, unnamedMap]) },
  { title: 'Failover behind common load balancer set-ups', scenarios: BALANCERS },
  { title: 'Short faults that can split a tuned cluster', scenarios: BLIPS },
  { title: 'No member may be evicted', scenarios: [...SPARE, ...TOLERATED] },
  { title: 'Silent members hold the last copy', scenarios: LAST_COPY },
  { title: 'Failed members are quarantined', scenarios: QUARANTINE },
  {
    title: 'Replacing members would lose data',
    scenarios: [...replacing(BOUNDED_HARM), ...POISON_RESTARTS, databaseStallsRestart, ...OVERLOADS],
  },
  { title: 'Impact that no eviction ends', scenarios: replacing(IMPACT) },
  { title: 'Healthy members get no traffic', scenarios: NO_TRAFFIC_SCENARIOS },
  { title: 'Notifications', scenarios: replacing([...PAGED, databaseDown]) },
  { title: 'One fleet, many faults', scenarios: [longLife, severalEvents] },
  { title: 'Checking the setup', scenarios: [doctorFindsMistakes] },
];

export const SCENARIOS: readonly Scenario[] = THEMES.flatMap(({ scenarios }) => scenarios);

export const findScenario = (name: string, tuning: Tuning = {}): Scenario | undefined => {
  const scenario = SCENARIOS.find((each) => each.name === name);
  return scenario && adaptedTo(tuning, scenario);
};

/** The run's settings change what some scenarios expect. */
export const adaptedTo = ({ isTuned, isRecommended }: Tuning, scenario: Scenario): Scenario => {
  if (!(isTuned || isRecommended)) return scenario;
  return {
    ...scenario,
    ...scenario.whenJvmExits,
    ...(isRecommended && scenario.whenRecommended),
    ...(isTuned && scenario.whenTuned),
  };
};

export const unknownScenario = (name: string): string =>
  `there is no scenario "${name}": npm run lab -- list has them all`;

/** The heartbeat timeout of the original incident, which is Hazelcast's default up to version 3.8. */
const HEARTBEAT_S = 300;

/** @param asked the timeout given on the command line, which overrides the scenario's own */
export const heartbeatOf = (name: string, asked?: number): number =>
  asked ?? findScenario(name)?.heartbeatS ?? HEARTBEAT_S;

export const lineOf = (name: string): Line => findScenario(name)?.line ?? NEWEST;

/** The application that a scenario needs; an empty object if it runs any. */
export const ownAppOf = (name: string): Pick<Scenario, 'app'> => {
  const app = findScenario(name)?.app;
  return app ? { app } : {};
};

/** The scenario's settings that affect the deployed package. */
export const packageOf = (
  name: string,
): Pick<
  PackageSpec,
  | 'line'
  | 'app'
  | 'restart'
  | 'hasStandby'
  | 'hasVault'
  | 'prefer'
  | 'restraint'
  | 'hasPager'
  | 'stallFailoverS'
  | 'fleetFields'
> => {
  const { standby, hasVault, prefer, restraint, hasPager, stallFailoverS, fleetFields } = findScenario(name) ?? {};
  return {
    line: lineOf(name),
    ...ownAppOf(name),
    ...(findScenario(name)?.replaces && { restart: false }),
    hasStandby: standby !== undefined,
    hasVault: hasVault === true,
    ...(prefer && { prefer }),
    ...(restraint && { restraint }),
    ...(hasPager && { hasPager }),
    ...(fleetFields && { fleetFields }),
    ...(stallFailoverS !== undefined && { stallFailoverS }),
  };
};
