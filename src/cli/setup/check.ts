/** `quorate check [FILE]`: validates the fleets file and summarises its effective settings. */

import type { DeployConfig } from '../../config/deploy-field.ts';
import { BY_TAG, type Fleet, type FleetRouting } from '../../config/fleet.ts';
import { readDeployment, readFleetsFile } from '../../config/read-fleets.ts';
import { ConfigInvalid } from '../../controller/errors.ts';
import { followsCopies } from '../../core/derived/policy-in-force.ts';
import { FAST, type Policy } from '../../core/policy.ts';
import { seconds } from '../../core/seconds.ts';
import { UNRESERVED_WARNING } from '../../deploy/concurrency.ts';
import { describeRule, ingressRules } from '../../deploy/ingress.ts';
import { printProse } from '../shared/answer.ts';
import { printConfigProblems } from '../shared/refusal.ts';
import { EXIT, type Exit, paint, type Terminal } from '../shared/terminal.ts';

/** The lines of a brief summary: the headings, the security group rules that `deploy` will add, and the warnings. */
const BRIEF = /^(\S| {2}(opens|warning) )/;

export const check = (file: string, terminal: Terminal, isBrief = false): Exit => {
  try {
    const fleets = readFleetsFile(file);
    const deploy = readDeployment(file);
    printProse({ ok: true, fleets, deploy }, terminal, (shown) =>
      [...fleetsLines(file, shown.fleets, terminal), ...deployLines(shown.deploy, shown.fleets, terminal)].filter(
        (line) => !isBrief || BRIEF.test(line),
      ),
    );
    return EXIT.fine;
  } catch (error) {
    if (!(error instanceof ConfigInvalid)) throw error;
    const { problems } = error;
    printConfigProblems(error, terminal);
    if (terminal.isJson !== true) {
      terminal.error(`${problems.length} ${problems.length === 1 ? 'problem' : 'problems'}`);
    }
    return EXIT.unhealthy;
  }
};

const fleetsLines = (file: string, fleets: readonly Fleet[], terminal: Terminal): readonly string[] => {
  const count = fleets.length === 1 ? '1 fleet' : `${fleets.length} fleets`;
  return [
    `${paint(terminal, 'green', `${file} is fine`)}: ${count}`,
    ...fleets.flatMap((fleet) => ['', ...fleetLines(fleet, terminal)]),
  ];
};

const PREFERENCES: Readonly<Record<Policy['prefer'], string>> = {
  mitigation: 'mitigation: quarantines a last copy, and trusts counted copies',
  data: 'data: quarantines a last copy, and trusts no counted copy',
};

const fleetLines = (fleet: Fleet, terminal: Terminal): readonly string[] => {
  const { name, group, member, application, networks, policy, standby, routing } = fleet;
  const recovery = standby === null ? 'rebuilds in place' : `fails over to ${standby.group}`;
  const how = policy.failover === 'act' ? 'by itself' : 'on your command';
  return [
    `${paint(terminal, 'bold', name)}  ${describeMode(policy)}`,
    `  group        ${group === BY_TAG ? 'the one that receives traffic' : group}, tag quorate:fleet=${name}`,
    `  networks     ${networks.join(', ')}`,
    `  member       port ${member.port}, ${member.service ?? 'no unit'}, Hazelcast ${member.version}`,
    `  canary       ${describeCanary(member)}`,
    `  application  ${application === null ? 'none' : `port ${application.port}, ${application.path}${application.https === true ? ', HTTPS' : ''}`}`,
    `  tolerances   silence ${seconds(policy.silenceToleranceMs)}${policy.witnessedToleranceMs === undefined ? '' : ` (${seconds(policy.witnessedToleranceMs)} with a witness)`}, wrong answers ${seconds(policy.faultToleranceMs)}`,
    `  remedies     ${describeRemediation(policy)}`,
    ...(followsCopies(policy) && policy.witnessedToleranceMs === undefined
      ? [
          `               with three counted copies, a frozen member is killed after ${seconds(FAST.witnessedToleranceMs)}`,
        ]
      : []),
    ...(policy.restart === true && member.service === null
      ? ['  warning      without a unit, only a container can be restarted: doctor checks that']
      : []),
    `  grace        ${seconds(policy.startupGraceMs)} for startup, until five boots have been measured`,
    ...(policy.isStartupGraceSet === true
      ? []
      : ["               a new instance gets at least its group's health check grace period"]),
    `  prefer       ${PREFERENCES[policy.prefer]}`,
    `  quorum loss  ${recovery}, ${how} (failover: ${policy.failover})`,
    ...(routing === null ? [] : [`  routing      ${describeRouting(routing)}`]),
    ...sessionAndWebhookLines(fleet),
    `  kill limit   up to ${policy.fleetKillsMax} incidents per ${seconds(policy.fleetBudgetWindowMs)}`,
  ];
};

const describeRemediation = ({ deregisterAfterMs, restart, restartFollowsHosts, restartMajority }: Policy): string =>
  [
    ...(deregisterAfterMs === undefined
      ? []
      : [`deregister after ${deregisterAfterMs === 0 ? 'one failed probe' : seconds(deregisterAfterMs)}`]),
    'kill',
    restartFollowsHosts === true
      ? 'restart if the host can, or else replace'
      : restart === true
        ? 'restart, and replace if that fails'
        : 'replace',
    ...(restartMajority === true ? ['also for a hung majority'] : []),
  ].join(', ');

/** Matches the example file's placeholder ids, which `deploy` rejects. */
export const PLACEHOLDER = /-0{7}/;

/**
 * Formats the `deploy` block of the fleets file. A file without that block is valid and prints nothing, because Quorate
 * may run as a process (`quorate watch`), or be configured with `--param`.
 */
const deployLines = (deploy: DeployConfig, fleets: readonly Fleet[], terminal: Terminal): readonly string[] => {
  const { region, stage = 'prod', subnets = [], securityGroup, vpc, email = [] } = deploy;
  if (Object.keys(deploy).length === 0) return [];
  const group = vpc === undefined ? securityGroup : `a new security group in ${vpc}`;
  const network = [...subnets, ...(group === undefined ? [] : [group])];
  const isConfigured = network.length === 3 && !network.some((id) => PLACEHOLDER.test(id));
  return [
    '',
    `${paint(terminal, 'bold', 'deploy')}  stage ${stage}, ${region ?? 'in the region of the AWS CLI'}`,
    `  network      ${isConfigured ? network.join(', ') : 'missing: set subnets and securityGroup before you deploy'}`,
    ...ingressRules(fleets).map((rule) => `  opens        ${describeRule(rule)}, for the probers`),
    ...(email.length === 0 ? [] : [`  email        ${email.join(', ')}`]),
    ...(deploy.reserveConcurrency === false ? [`  warning      ${UNRESERVED_WARNING}`] : []),
  ];
};

const describeMode = ({ mode, fleetKillsMax }: Policy): string => {
  if (mode === 'shadow') return 'shadow: decides and notifies, takes no action';
  return fleetKillsMax === 0 ? 'never evicts a member: mode is act, but policy.fleetKillsMax is 0' : 'acts';
};

/** The fleets file does not say whether members require TLS or credentials. Its only sign is a canary that is off. */
const clientAccessLine = ({ canary }: Fleet['member']): string =>
  canary === null
    ? '  warning      the canary is off: if members require TLS or client credentials, no sessions are copied'
    : '               not if members require TLS or client credentials: doctor checks that';

/** Describes what is replicated for a failover, and the notification webhook. */
const sessionAndWebhookLines = ({ member, standby, sessions, announce }: Fleet): readonly string[] => {
  const snapshots = sessions?.vault ?? null;
  const left = standby === null ? 'there is no standby' : 'users who are moved to the standby are logged out';
  return [
    `  sessions     ${sessions === null ? `not copied: ${left}` : `copied in a failover: ${sessions.maps.join(', ')}`}`,
    ...(sessions === null ? [] : [clientAccessLine(member)]),
    `  snapshots    ${snapshots === null ? 'none' : `${snapshots.bucket}, every ${seconds(snapshots.everyMs)}, used until ${seconds(snapshots.maxAgeMs)} old`}`,
    `  announce     ${announce === null ? 'none' : `${announce.webhook}, with the secret ${announce.secret}`}`,
  ];
};

/**
 * Describes the canary probe, which reads from a map to identify a member whose partition threads are stuck: whether it
 * is on, its map and its protocol.
 */
const describeCanary = ({ canary, version, cluster }: Fleet['member']): string => {
  if (version === '3.x') return 'none: no probe names a stuck member of 3.x';
  if (canary === null) return 'off: stuck members cannot be named';
  const protocol = version === '2.x' ? 'by REST' : `as a client of cluster ${cluster}`;
  return `map ${canary}, ${protocol}`;
};

/** Marks features that were never tested with real members and a real load balancer. */
const UNPROVEN = 'unproven: see docs/failover.md';

const describeRouting = (routing: FleetRouting): string => {
  switch (routing.kind) {
    case 'application':
      return `Application Load Balancer, ${routing.arn}`;
    case 'network':
      return `Network Load Balancer (${UNPROVEN}), ${routing.arn}`;
    case 'classic':
      return `Classic Load Balancer (${UNPROVEN}), ${routing.balancer}`;
    case 'record':
      return `Route 53 (${UNPROVEN}), ${routing.type} ${routing.name} in ${routing.zone}`;
  }
};
