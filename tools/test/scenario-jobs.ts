/** One job for each lab scenario, so that a long run can be interrupted and resumed. */
import { appOf } from '../../lab/apps/apps.ts';
import { findScenario, lineOf, SCENARIOS } from '../../lab/scenarios/all.ts';
import { COVERED } from './covered-scenarios.ts';
import { definitionsOf } from './definitions.ts';
import { JOBS, type Job, type Tier } from './jobs.ts';
import { measurementsOf } from './stored-results.ts';

/**
 * The scenarios of `test:release`, chosen for what only real processes show. The jobs `eviction` and `failover` add
 * `hung-member` and `quorum-loss`, and `long-life` plays the faults of eight more. `long-life` and `raised-backups` always
 * have the recommended set-up.
 */
const IN_RELEASE = [
  'the-incident',
  'woken-by-alarm',
  'planned-move',
  'total-loss-vault',
  'raised-backups',
  'long-life',
  'ordinary-day',
];
const IN_RELEASE_AS_RECOMMENDED = ['crash-loop', 'repeated-pauses', 'spot-two'];
const IN_FULL_AS_RECOMMENDED = ['database-stalls-restart', 'poison-call-restart'];

/** A hang, a switchover, a loss of quorum, a handover and the restore of a snapshot. */
const LARGE_SCENARIOS = ['hung-member', 'planned-move', 'quorum-loss', 'spot-two', 'total-loss-vault'];
const LARGE_SESSIONS = '500000';

/** This scenario runs a command of the runbook. */
const READS_DOCS = 'stopped-by-hand';

/** Why a scenario cannot run beside other labs. One that fails only beside them belongs here too. */
const ALONE: Readonly<Record<string, readonly string[]>> = {
  'runs a real collection': ['real-gc', 'rare-gc', 'medium-gc', 'long-gc', 'repeated-pauses', 'data-grows'],
  'starves its members': ['all-starved'],
  'runs Spring Boot': SCENARIOS.filter(({ app }) => app === 'spring').map(({ name }) => name),
  'has failed beside other labs': [
    'the-incident-host',
    'courier-killed',
    'courier-shut-off',
    'standby-fails-to-form',
    'failover-behind-waf',
    'planned-move',
    'paged-loss',
    'poison-call',
    'poison-call-restart',
    'rehearsal',
  ],
  'boots nine members': ['large-zone-with-master'],
};

interface Variant {
  /** The part of the job's name before the scenario's. */
  readonly prefix: string;
  readonly title: string;
  /** The lab's options. */
  readonly options: readonly string[];
  readonly aloneBecause?: string;
}

const RECOMMENDED: Variant = { prefix: 'recommended', title: 'the recommended set-up', options: ['--recommended'] };
const LARGE: Variant = {
  prefix: 'large',
  title: `${LARGE_SESSIONS} sessions`,
  options: ['--sessions', LARGE_SESSIONS],
  aloneBecause: 'needs up to 13 GB',
};
const CAS: Variant = {
  prefix: 'cas',
  title: 'Apereo CAS',
  options: ['--app', 'cas'],
  aloneBecause: 'runs Spring Boot',
};

const jobOf = (tier: Tier, scenario: string, variant?: Variant): Job => {
  const name = variant ? `scenario.${variant.prefix}.${scenario}` : `scenario.${scenario}`;
  const title = variant ? `${scenario} with ${variant.title}` : (findScenario(scenario)?.title ?? scenario);
  const aloneBecause = variant?.aloneBecause ?? Object.keys(ALONE).find((why) => ALONE[why]?.includes(scenario));
  return {
    name,
    title: aloneBecause === undefined ? title : `${title} (alone: ${aloneBecause})`,
    tier,
    needs: ['lab', 'filters', 'functions', ...(lineOf(scenario) === '2.6' ? (['oldHazelcast'] as const) : [])],
    script: ['lab/cli/main.ts', scenario, ...(variant?.options ?? []), '--json', measurementsOf(name)],
    definitions: definitionsOf(scenario),
    ...(variant === undefined && { scenario }),
    ...(aloneBecause === undefined && { runs: 'side by side' }),
    ...(scenario === READS_DOCS && { reads: ['docs'] }),
  };
};

const hasOwnJob = (name: string): boolean => !(name in COVERED) && JOBS.every(({ scenario }) => scenario !== name);

export const SCENARIO_JOBS: readonly Job[] = [
  ...IN_RELEASE_AS_RECOMMENDED.map((name) => jobOf('release', name, RECOMMENDED)),
  ...SCENARIOS.map(({ name }) => name)
    .filter(hasOwnJob)
    .map((name) => jobOf(IN_RELEASE.includes(name) ? 'release' : 'full', name)),
  ...IN_FULL_AS_RECOMMENDED.map((name) => jobOf('full', name, RECOMMENDED)),
  ...LARGE_SCENARIOS.map((name) => jobOf('full', name, LARGE)),
  ...(appOf('cas').scenarios ?? []).map((name) => jobOf('full', name, CAS)),
  {
    name: 'unused-permissions',
    title: 'some scenario needs each IAM permission of the stack',
    tier: 'full',
    script: ['tools/test/unused-permissions.ts'],
    runs: 'last',
  },
];
