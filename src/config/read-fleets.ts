/**
 * Parses and validates a fleets file. One run reports every problem with its file, line and field. Any problem prevents
 * startup.
 */
import * as v from 'valibot';
import { ConfigInvalid, type ConfigProblem } from '../controller/errors.ts';
import { DEFAULT_POLICY, FAST, type Policy, PROFILES } from '../core/policy.ts';
import { printable } from '../text/printable.ts';
import { canaryMap } from './canary-field.ts';
import { coercedValueOf, pathOf } from './coercion.ts';
import { type DeployConfig, deployField } from './deploy-field.ts';
import { formatDuration } from './duration.ts';
import { field } from './field.ts';
import type { Fleet } from './fleet.ts';
import { type FleetEntry, fleetSchema, fleetsSchema } from './fleets-schema.ts';
import { readFleetsText } from './fleets-text.ts';
import { ingressProblems } from './ingress-field.ts';
import { nameInFile, POLICY_FIELDS } from './policy-fields.ts';
import { policyProblems } from './policy-problems.ts';
import { regionProblems } from './region-problems.ts';
import { remediesOf, remedyProblems } from './remedies.ts';
import { toRouting, verifiedBy } from './routing.ts';
import { sharedResourceProblems } from './shared-parts.ts';
import { standbyProblems } from './standby-problems.ts';
import { arnsElsewhere, foreignArns, placeholderProblems } from './text-rules.ts';
import { isUnknownField } from './wording.ts';
import { readYaml, type UnlocatedProblem, type YamlProblem, type YamlSource } from './yaml-source.ts';

/**
 * Validation stops after this many unknown fields. The validator must run once more for each unknown field of a block,
 * so thousands of them would take minutes.
 */
const UNKNOWN_FIELDS_MAX = 100;
const TOO_MANY: UnlocatedProblem = {
  path: [],
  message: `stopped after ${UNKNOWN_FIELDS_MAX} unknown fields: is it the right file?`,
};

interface ReadFleetsOptions {
  /**
   * Skips two checks that matter only for packaging and deploying: the limit on the number of fleets, and that the
   * probers' two subnets differ.
   */
  readonly anyNumber?: boolean;
}

/** @throws ConfigInvalid when the file cannot be read or anything in it is wrong. */
export const readFleetsFile = (path: string, options: ReadFleetsOptions = {}): readonly Fleet[] =>
  readFleets(readFleetsText(path), path, options);

/**
 * Returns the `deploy` block of a fleets file, which says where Quorate itself runs.
 * @throws ConfigInvalid when the file cannot be read or is invalid.
 */
export const readDeployment = (path: string, options: ReadFleetsOptions = {}): DeployConfig => {
  const text = readFleetsText(path);
  readFleets(text, path, options);
  return v.parse(deployField, field(coercedValueOf(readYaml(text)), 'deploy'));
};

/**
 * @param file name for the messages, each `FILE:LINE: FIELD: what was found; what is allowed`.
 * @throws ConfigInvalid
 */
export const readFleets = (text: string, file: string, options: ReadFleetsOptions = {}): readonly Fleet[] => {
  const source = readYaml(text);
  const { fleets, problems } =
    source.problems.length > 0 ? { fleets: [], problems: source.problems } : check(source, options);
  if (problems.length > 0) {
    const sorted = problems.toSorted((a, b) => a.line - b.line);
    throw new ConfigInvalid(sorted.map((problem) => configProblemOf(file, problem)));
  }
  return fleets;
};

/** A pasted blob may stand in place of any name or value. These limits are above every name and every usual message. */
const NAME_MAX = 130;
const MESSAGE_MAX = 1_500;
const OVERLONG_WORD = /\S{300,}/g;

const shortened = (name: string | number): string => printable(String(name), NAME_MAX);

const configProblemOf = (file: string, { line, path, message }: YamlProblem): ConfigProblem => ({
  file,
  line,
  path: path.length > 0 ? path.map(shortened).join('.') : null,
  message: printable(message.replace(OVERLONG_WORD, shortened), MESSAGE_MAX),
});

const check = (
  source: YamlSource,
  options: ReadFleetsOptions,
): { fleets: readonly Fleet[]; problems: readonly YamlProblem[] } => {
  const value = coercedValueOf(source);
  const entries: readonly RawFleetEntry[] = Object.entries(field(value, 'fleets') ?? {});
  // Each fleet is parsed separately, so that the consistency checks below still run on the valid fleets when another
  // fleet violates the schema.
  const validFleets = entries.flatMap(([name, raw]) => {
    const parsed = v.safeParse(fleetSchema, raw);
    return parsed.success ? [{ raw, entry: parsed.output, fleet: toFleet(name, parsed.output) }] : [];
  });
  const outside = outsideOfFleets(value);
  if (outside.length > 0) return { fleets: [], problems: distinctProblems(source, outside, []) };
  const problems = distinctProblems(source, placeholderProblems(value), [
    ...schemaProblems(value, options),
    ...validFleets.flatMap(({ fleet, raw }) => policyConflicts(fleet, raw)),
    ...validFleets.flatMap(({ fleet, entry }) => standbyProblems(fleet.name, entry)),
    ...validFleets.flatMap(({ fleet, entry }) => remedyProblems(fleet.name, entry, fleet.policy)),
    ...entries.flatMap(([name, raw]) => foreignArns(name, raw)),
    ...arnsElsewhere(value),
    ...ingressProblems(value),
    ...regionProblems(value),
    ...(options.anyNumber === true ? [] : sameSubnets(value)),
    ...sharedResourceProblems(entries),
  ]);
  const runbookUrl = field(field(value, 'deploy'), 'runbookUrl');
  const shared = typeof runbookUrl === 'string' ? { runbookUrl } : {};
  return { fleets: validFleets.map(({ fleet }) => ({ ...fleet, ...shared })), problems };
};

/**
 * Removes duplicate problems. A mistake in a shared YAML block is reported once, even if ten fleets merge that block
 * in. A value that is a leftover placeholder, such as `<group>`, is reported as such, and its other problems are
 * dropped.
 */
const distinctProblems = (
  source: YamlSource,
  placeholders: readonly UnlocatedProblem[],
  others: readonly UnlocatedProblem[],
): readonly YamlProblem[] => {
  const placeholderOffsets = new Set(placeholders.map(({ path }) => source.offsetOf(path)));
  const left = others.filter(({ path }) => !placeholderOffsets.has(source.offsetOf(path)));
  const problems = [...placeholders, ...left].map((problem) => {
    const offset = source.offsetOf(problem.path);
    const key = JSON.stringify([offset, problem.path.at(-1), problem.message]);
    return [key, { ...problem, line: source.lineAt(offset) }] as const;
  });
  // A `Map` keeps the last value for each key, so the list is reversed to keep the problem of the first fleet.
  return [...new Map(problems.toReversed()).values()].toReversed();
};

const sameSubnets = (value: unknown): readonly UnlocatedProblem[] => {
  const subnets = field(field(value, 'deploy'), 'subnets');
  const message = 'found the same subnet twice; allowed: two subnets in different zones';
  return Array.isArray(subnets) && subnets.length === 2 && subnets[0] === subnets[1]
    ? [{ path: ['deploy', 'subnets'], message }]
    : [];
};

/** One fleet as written in the file, not yet validated. */
type RawFleetEntry = readonly [name: string, raw: unknown];

/** Detects fleets at the top level of a file that lacks the `fleets:` line. */
const outsideOfFleets = (value: unknown): readonly UnlocatedProblem[] =>
  field(value, 'fleets') === undefined
    ? Object.entries(value ?? {}).flatMap(([name, inner]) =>
        field(inner, 'group') === undefined
          ? []
          : [{ path: [name], message: 'found a fleet; allowed: below a line fleets:, further in' }],
      )
    : [];

/**
 * Collects the schema violations. The validator reports only one unknown field per block and run, so each reported
 * field is removed from a copy, which is then validated again.
 */
const schemaProblems = (value: unknown, { anyNumber = false }: ReadFleetsOptions): readonly UnlocatedProblem[] => {
  const copy = structuredClone(value);
  const unknown: UnlocatedProblem[] = [];
  for (;;) {
    const issues = (v.safeParse(fleetsSchema, copy).issues ?? []).filter(
      ({ type, path }) => !(anyNumber && type === 'max_entries' && path?.length === 1),
    );
    const named = issues.filter(isUnknownField);
    if (named.length > 0 && unknown.length >= UNKNOWN_FIELDS_MAX) return [...unknown, TOO_MANY];
    if (named.length === 0) return [...unknown, ...issues.map(problemOfIssue)];
    for (const issue of named) {
      unknown.push(problemOfIssue(issue));
      const last = issue.path?.at(-1);
      if (last?.type === 'object') Reflect.deleteProperty(last.input, last.key);
    }
  }
};

const problemOfIssue = (issue: v.BaseIssue<unknown>): UnlocatedProblem => {
  const steps = issue.path ?? [];
  // If a list is written where a block is expected, the validator treats it as a block with the fields 0, 1, 2 and so
  // on. Those issues are all reported as one problem, at the list.
  const list = steps.findIndex(({ type, input }) => type === 'object' && Array.isArray(input));
  const path = pathOf(issue);
  return list === -1
    ? { path, message: issue.message }
    : { path: path.slice(0, list), message: 'found a list; allowed: a block of named fields' };
};

const toFleet = (name: string, entry: FleetEntry): Fleet => ({
  name,
  kind: entry.kind,
  group: entry.group,
  member: {
    ...entry.member,
    service: entry.member.service ?? null,
    canary: canaryMap(entry.member.canary),
  },
  application: entry.application ?? null,
  memory: toMemory(entry),
  standby: entry.standby ?? null,
  routing: toRouting(entry.routing),
  sessions: toSessions(entry),
  announce: entry.announce ?? null,
  networks: entry.networks,
  ...(entry.ingress !== undefined && { ingress: entry.ingress }),
  ...(entry.balancerMetrics !== undefined && { balancerMetrics: entry.balancerMetrics }),
  policy: toPolicy(entry),
});

const MEMORY_PATHS = {
  prometheus: '/metrics',
  actuator: '/actuator/metrics',
  jolokia: '/jolokia',
} as const;

const toMemory = ({ memory }: FleetEntry): Fleet['memory'] =>
  memory === undefined ? null : { ...memory, path: memory.path ?? MEMORY_PATHS[memory.format] };

const toSessions = ({ sessions }: FleetEntry): Fleet['sessions'] => {
  if (sessions === undefined) return null;
  const { maps, discard = [], entriesPerS, leastTtl, vault } = sessions;
  return {
    maps: [...new Set(maps)],
    discard,
    entriesPerS,
    leastTtlMs: leastTtl,
    vault:
      vault === undefined
        ? null
        : { bucket: vault.bucket, key: vault.key, everyMs: vault.every, maxAgeMs: vault.maxAge },
  };
};

const toPolicy = (entry: FleetEntry): Policy => {
  const { mode, prefer, failover, profile, policy } = entry;
  const vault = toSessions(entry)?.vault ?? null;
  const overrides = POLICY_FIELDS.flatMap(({ key, name }) => {
    const value = field(policy, name);
    return typeof value === 'number' ? [[key, value] as const] : [];
  });
  const amounts = {
    ...DEFAULT_POLICY,
    ...(profile === 'fast' ? { tickEveryMs: FAST.tickEveryMs } : PROFILES[profile]),
    ...Object.fromEntries(overrides),
  };
  return {
    ...amounts,
    ...(overrides.some(([key]) => key === 'startupGraceMs') && { isStartupGraceSet: true }),
    ...remediesOf(entry, amounts.tickEveryMs),
    mode,
    prefer,
    failover,
    standby: entry.standby !== undefined,
    verifyBy: verifiedBy(toRouting(entry.routing)),
    sessions: entry.sessions !== undefined,
    vault: vault === null ? null : { everyMs: vault.everyMs, maxAgeMs: vault.maxAgeMs },
  };
};

/**
 * Reports policy settings that cannot work together, by their names in the fleets file. Each problem points to the
 * first of the conflicting fields that the file sets.
 */
const policyConflicts = (fleet: Fleet, raw: unknown): readonly UnlocatedProblem[] =>
  policyProblems(fleet.policy).map(({ fields, say }) => {
    const named = POLICY_FIELDS.filter(({ key }) => fields.includes(key));
    const values = named.map(({ key, name, isDuration }) => {
      const value = fleet.policy[key];
      return `${name} is ${isDuration ? formatDuration(value) : value}`;
    });
    const culprit = named.find(({ name }) => field(field(raw, 'policy'), name) !== undefined);
    return {
      path: ['fleets', fleet.name, 'policy', ...(culprit === undefined ? [] : [culprit.name])],
      message: `${say(...fields.map(nameInFile))} (${values.join(', ')})`,
    };
  });
