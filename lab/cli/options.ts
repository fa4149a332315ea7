/** The command line of the lab, and what it means for each run. */
import { Command, InvalidArgumentError, Option } from 'commander';
import { APP_NAMES, type AppName, appOf, SESSION_FORMATS, type SessionFormat } from '../apps/apps.ts';
import { HOST_KINDS, type HostKind } from '../hosts/kinds.ts';
import { RECOMMENDED, TUNING } from '../hosts/tuning.ts';
import { WATCHDOG_NAMES, type WatchdogName } from '../hosts/watchdog.ts';
import { PROFILES } from '../measure/result.ts';
import { type Conditions, extraBootMsOf, PRODUCTION, QUICK } from '../run/conditions.ts';
import { CONTROLLERS, type Controller } from '../run/controllers.ts';
import { PLAN } from '../run/interfaces.ts';
import type { RunOptions } from '../run/launch.ts';
import { findScenario, heartbeatOf, lineOf, ownAppOf } from '../scenarios/all.ts';

/**
 * Options that set simulated delays, in seconds. Each delay overrides the default, or the value that `--production`
 * sets.
 */
interface ConditionOptions {
  readonly production?: boolean;
  readonly instanceBoot?: number;
  readonly appStart?: number;
  readonly deregistrationLag?: number;
  readonly registrationLag?: number;
}

export interface LabOptions extends ConditionOptions {
  /**
   * A scenario name, `list`, `all`, or `cloud`. `cloud` serves the emulated region to other programs and runs no
   * scenario.
   */
  readonly scenario: string;
  readonly controller: Controller;
  readonly profile: (typeof PROFILES)[number];
  /** `--profile` was given, so `--recommended` does not choose the profile. */
  readonly hasProfile?: boolean;
  /** `false` with `--no-restart`. */
  readonly restart?: boolean;
  readonly app?: AppName;
  readonly host?: HostKind;
  readonly sessionFormat?: SessionFormat;
  /** The number of sessions to load before the fault, beside those of the users. */
  readonly sessions?: number;
  readonly runs: number;
  /**
   * Hazelcast's heartbeat timeout, in seconds. The default is the scenario's own value, or else the 300 s of the
   * original incident.
   */
  readonly heartbeat?: number;
  readonly ssmDelay: number;
  readonly elb?: boolean;
  readonly restOff?: boolean;
  readonly tuned?: boolean;
  readonly recommended?: boolean;
  readonly icmp?: boolean;
  readonly watchdog?: WatchdogName;
  readonly watch?: number;
  readonly settle?: number;
  readonly seed: number;
  /**
   * How long a run without Quorate continues after the fault, in seconds. The default depends on the controller
   * (`OFF_CAP_S`) and the scenario. For a series of faults, it is the length of the series.
   */
  readonly cap?: number;
  readonly json?: string;
  /** The port on which `cloud` serves the AWS endpoint. */
  readonly port: number;
  readonly untuned?: boolean;
  readonly unprepared?: boolean;
  readonly boundary?: boolean;
  readonly empty?: boolean;
}

/**
 * How long a run without Quorate continues after the fault, in seconds. AWS takes minutes to react, and the original
 * incident lasted five minutes.
 */
export const OFF_CAP_S: Readonly<Record<Controller, number>> = {
  on: 0,
  off: 60,
  'aws-only': 360,
  'aws-only-deep': 360,
  detach: 360,
};

const count = (text: string): number => {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 0) throw new InvalidArgumentError('Not a whole number.');
  return value;
};

/** The longest delay that an option accepts, in seconds. A larger value was probably meant as milliseconds. */
const DELAY_MAX_S = 900;

const delay = (text: string): number => {
  if (!/^\d+(\.\d+)?$/.test(text) || Number(text) > DELAY_MAX_S) {
    throw new InvalidArgumentError(`Expected seconds from 0 to ${DELAY_MAX_S}, such as 5 or 2.5.`);
  }
  return Number(text);
};

const delayOption = (flag: string, meaning: string, productionMs: number): Option =>
  new Option(`${flag} <s>`, `${meaning} (default: 0, or ${productionMs / 1_000} with --production)`).argParser(delay);

const conditionOptions = (): readonly Option[] => [
  new Option('--production', 'slow boots and a load balancer that lags: the next four options'),
  delayOption('--instance-boot', "from a new instance's launch until its service starts", PRODUCTION.instanceBootMs),
  delayOption('--app-start', 'what the application needs at every start', PRODUCTION.appStartMs),
  delayOption(
    '--deregistration-lag',
    'how long a deregistered target still gets requests',
    PRODUCTION.deregistrationLagMs,
  ),
  delayOption(
    '--registration-lag',
    'how long a target that is registered again waits for the health check that admits it',
    PRODUCTION.registrationLagMs,
  ),
];

const ssmDelayOption = (): Option =>
  new Option('--ssm-delay <ms>', 'SSM delay, applied to dispatch and again to the result')
    .argParser(count)
    .default(1_500);

const hostOption = (): Option =>
  new Option(
    '--host <kind>',
    'what runs the member: a systemd unit (default), a container with a restart policy on a moved port, or a script',
  ).choices(HOST_KINDS);

const watchdogOption = (): Option =>
  new Option(
    '--watchdog <checks>',
    'monit on each host kills a JVM after 10 s without an answer; quick is liveness with 3 s',
  ).choices(WATCHDOG_NAMES);

const msOr = (seconds: number | undefined, usualMs: number): number =>
  seconds === undefined ? usualMs : Math.round(seconds * 1_000);

/** @returns an empty object if no delay is set */
export const conditionsOf = (options: ConditionOptions): { readonly conditions?: Conditions } => {
  const usual = options.production === true ? PRODUCTION : QUICK;
  const conditions = {
    instanceBootMs: msOr(options.instanceBoot, usual.instanceBootMs),
    appStartMs: msOr(options.appStart, usual.appStartMs),
    deregistrationLagMs: msOr(options.deregistrationLag, usual.deregistrationLagMs),
    registrationLagMs: msOr(options.registrationLag, usual.registrationLagMs),
  };
  return Object.values(conditions).some((ms) => ms > 0) ? { conditions } : {};
};

const LONGEST_CAP_S = OFF_CAP_S['aws-only'];

/** The options that only a scenario's run reads. In `cloud`, your own fleets file configures Quorate. */
const OF_RUNS = ['controller', 'profile', 'restart', 'sessions', 'watchdog', 'runs', 'watch', 'settle', 'cap', 'json'];
/** The options of the lab's own fleet, which `cloud --empty` does not have. */
const OF_FLEETS = [
  'app',
  'sessionFormat',
  'host',
  'heartbeat',
  'ssmDelay',
  'elb',
  'restOff',
  'tuned',
  'recommended',
  'icmp',
  'seed',
];

const refuseIgnored = (program: Command, ignored: readonly string[]): void => {
  const flags = program.options
    .filter(
      (each) => ignored.includes(each.attributeName()) && program.getOptionValueSource(each.attributeName()) === 'cli',
    )
    .map(({ long }) => long);
  if (flags.length > 0) program.error(`error: this cloud cannot use ${flags.join(', ')}`);
};

/** On `--help` or a usage error, prints the message and exits with 0 or 2. */
export const readLabOptions = (argv: readonly string[]): LabOptions => {
  const program = new Command('npm run lab --')
    .description('Injects faults into real Hazelcast members behind an emulated AWS endpoint.')
    .argument('<scenario>', 'a scenario, "all", "list", or "cloud": a region to deploy into')
    .addOption(
      new Option('--controller <who>', 'Quorate, no controller, or a baseline (lab/run/controllers.ts)')
        .choices([...CONTROLLERS])
        .default('on'),
    )
    .addOption(new Option('--profile <profile>', 'tolerances of the controller').choices(PROFILES).default('balanced'))
    .addOption(
      new Option('--app <app>', 'a plain API server (default), Spring Boot with a form login, or Apereo CAS').choices(
        APP_NAMES,
      ),
    )
    .addOption(
      new Option('--session-format <format>', "the session map's in-memory-format (default: BINARY)").choices(
        SESSION_FORMATS,
      ),
    )
    .addOption(hostOption())
    .option('--sessions <n>', 'load this many sessions of 2 KB, size the heaps, and read them all at the end', count)
    .option('--runs <n>', 'number of runs', count, 1)
    .option(
      '--heartbeat <s>',
      "Hazelcast's max.no.heartbeat.seconds (default: the scenario's value, or 300 as in the incident)",
      count,
    )
    .addOption(ssmDelayOption())
    .option('--elb', 'Auto Scaling replaces instances that fail the ELB health check')
    .option('--rest-off', "disable the members' REST API (Hazelcast's default)")
    .option(
      '--tuned',
      'heartbeat every 1 s with a 10 s timeout, ExitOnOutOfMemoryError, a unit that restarts, and two backups',
    )
    .option('--recommended', 'the set-up of docs/tuning.md; --profile, --tuned, --heartbeat and --elb override it')
    .option('--icmp', "enable Hazelcast's ICMP failure detector")
    .addOption(watchdogOption())
    .option('--no-restart', 'Quorate replaces a failed member instead of restarting it on its host')
    .option('--watch <s>', 'end the run this long after the fault, to compare controllers', count)
    .option('--settle <s>', 'with --watch: end sooner, this long after recovery', count)
    .option('--seed <n>', 'random seed for simulated users, and for the faults of long-life', count, 1)
    .option(
      '--cap <s>',
      `how long a run without Quorate continues after the fault (default: ${OFF_CAP_S.off} without a controller, ${LONGEST_CAP_S} with AWS, plus --instance-boot and --app-start), or how long long-life lasts`,
      count,
    )
    .option('--json <file>', 'write the result as JSON (an array for several runs)')
    .option('--port <n>', 'for "cloud": the endpoint port on 127.0.0.1; 0 takes a free one', count, PLAN.endpointPort)
    .option('--untuned', 'for "cloud": use untuned settings, to try quorate audit')
    .option('--unprepared', 'for "cloud": no tags and closed security groups, to try quorate init')
    .addOption(
      new Option('--empty', 'for "cloud": a new account without a fleet, to try npm run sandbox').conflicts([
        'untuned',
        'unprepared',
      ]),
    )
    .option('--boundary', 'for "cloud": the account requires a permissions boundary on new roles')
    .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2));
  for (const option of conditionOptions()) program.addOption(option);
  program.parse([...argv], { from: 'user' });
  const [scenario = ''] = program.args;
  const options = program.opts<Omit<LabOptions, 'scenario'>>();
  if (options.settle !== undefined && options.watch === undefined)
    program.error('error: --settle needs --watch, which limits a run that does not recover');
  if (scenario === 'cloud') refuseIgnored(program, options.empty ? [...OF_RUNS, ...OF_FLEETS] : OF_RUNS);
  return { scenario, ...options, hasProfile: program.getOptionValueSource('profile') === 'cli' };
};

/** Applies the recommended set-up to Quorate. A run without `policy.restart` keeps `balanced`, because `fast` restarts. */
export const optionsFor = (name: string, options: LabOptions): LabOptions => {
  const { isRecommended, replaces, keepsProfile: avoidsFast } = findScenario(name) ?? {};
  if (options.recommended !== true && isRecommended !== true) return options;
  const keepsProfile =
    options.hasProfile === true || options.restart === false || replaces === true || avoidsFast === true;
  return { ...options, recommended: true, ...(!keepsProfile && { profile: RECOMMENDED.profile }) };
};

/** @param run the zero-based index of this run among the runs of the same scenario */
export const runOptionsOf = (
  name: string,
  options: Omit<LabOptions, 'scenario' | 'runs' | 'port' | 'untuned'>,
  run: number,
): Omit<RunOptions, 'build'> => ({
  controller: options.controller,
  profile: options.profile,
  heartbeatS: heartbeatOf(name, options.heartbeat ?? presetHeartbeatS(options)),
  ssmDelayMs: options.ssmDelay,
  hasElbChecks: options.elb === true,
  ...(options.app && { app: options.app }),
  ...ownAppOf(name),
  ...(options.host && { host: options.host }),
  ...(options.sessionFormat && { sessionFormat: options.sessionFormat }),
  ...(options.sessions !== undefined && options.sessions > 0 && { sessions: options.sessions }),
  ...(options.restOff && { isRestOff: true }),
  ...(options.tuned && { isTuned: true }),
  ...(options.recommended && { isRecommended: true }),
  ...(options.icmp && { hasIcmp: true }),
  ...(options.watchdog && { watchdog: options.watchdog }),
  ...(options.restart === false && { restart: false }),
  ...(options.watch !== undefined && { watchMs: options.watch * 1_000 }),
  ...(options.settle !== undefined && { settleMs: options.settle * 1_000 }),
  seed: options.seed + run,
  ...conditionsOf(options),
  offCapMs: msOr(
    options.cap,
    usualCapS(name, options.controller) * 1_000 + extraBootMsOf(conditionsOf(options).conditions),
  ),
});

const presetHeartbeatS = ({ tuned, recommended }: Pick<LabOptions, 'tuned' | 'recommended'>): number | undefined => {
  if (tuned) return TUNING.heartbeatS;
  return recommended ? RECOMMENDED.heartbeatS : undefined;
};

const usualCapS = (name: string, controller: Controller): number =>
  Math.max(OFF_CAP_S[controller], findScenario(name)?.offCapS ?? 0);

/**
 * Rejects the profile `fast` for a run that needs `policy.restart` off, because that profile always restarts members.
 * @returns the reason, or `null` if the scenario can run with these options
 */
export const profileRefusalOf = (
  name: string,
  { profile, restart }: Pick<LabOptions, 'profile' | 'restart'>,
): string | null =>
  profile === 'fast' && (restart === false || findScenario(name)?.replaces === true)
    ? `${name}: this run needs policy.restart off, which the profile fast does not allow`
    : null;

/** Returns the reason why a scenario cannot run with this controller, application and host, or `null` if it can run. */
export const refusalOf = (name: string, controller: Controller, app?: AppName, host?: HostKind): string | null => {
  if (host === 'container' && (lineOf(name) === '2.6' || controller === 'aws-only-deep')) {
    return `${name}: --host container moves the member's port, which 2.6 and aws-only-deep do not follow`;
  }
  const { scenarios } = appOf(app);
  if (scenarios?.includes(name) === false) return `${name}: --app ${app} runs only ${scenarios.join(' and ')}`;
  const needed = findScenario(name)?.app;
  if (needed && app && app !== needed) return `${name}: this scenario needs --app ${needed}`;
  if (lineOf(name) !== '2.6') return null;
  if (app === 'spring') return `${name}: Spring Session does not run on Hazelcast 2.6`;
  return controller === 'aws-only-deep'
    ? `${name}: Hazelcast 2.6 has no health endpoint for a load balancer to check`
    : null;
};
