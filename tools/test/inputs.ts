/**
 * Decides whether a job's stored result still holds, by a digest of the files that the job can read. A file of no known
 * kind counts as part of the package, which every job reads.
 */
import { hash } from 'node:crypto';
import { filesOf, isVitestJob, type Job } from './jobs.ts';
import type { Source } from './source.ts';

/** The first match decides. */
const KINDS = [
  ['docs', /^docs\/|\.md$|^LICENSE$/],
  ['checks', /^(biome\.json|knip\.json|\.oxlintrc\.json|\.git-blame-ignore-revs|\.ci\/|tools\/.*\.grit$)/],
  ['pins', /^test\/simulation\/.*\.txt$/],
  ['tests', /^(lab\/)?test\/|^vitest\.config\.ts$/],
  ['tools', /^tools\/(bench\/|test\/|.*\.ts$)/],
  ['scenarios', /^lab\/scenarios\/.*\.ts$/],
  ['lab', /^lab\//],
] as const;
type Kind = (typeof KINDS)[number][0] | 'package';

const kindOf = (file: string): Kind => KINDS.find(([, pattern]) => pattern.test(file))?.[0] ?? 'package';

/** The package runs no other code of the checkout. npm runs the first when it packs, and the lab runs the second. */
const BUILD = ['tools/ship.ts', 'tools/package.ts'];
const VITEST = ['vitest.config.ts', 'test/support/vitest/progress-reporter.ts'];
/** This file imports every scenario, but a run plays only the one that it looks up there. */
const CATALOGUE = 'lab/scenarios/all.ts';

/** Fixtures and other files that no code names, because a test may find them by a computed path. */
const unnamedTestFiles = ({ files }: Source): readonly string[] => {
  const named = new Set([...files.values()].flatMap(({ names }) => names));
  const isUnnamed = (file: string): boolean =>
    !(file.endsWith('.ts') && (named.has(file) || file.endsWith('.test.ts')));
  return [...files.keys()].filter((file) => kindOf(file) === 'tests' && isUnnamed(file));
};

/** The job's own code, and all code that it reaches from there. */
const reachedBy = (job: Job, source: Source): ReadonlySet<string> => {
  const ofKind = (kind: Kind): readonly string[] => [...source.files.keys()].filter((file) => kindOf(file) === kind);
  const own = isVitestJob(job) ? [...filesOf(job), ...VITEST, ...unnamedTestFiles(source)] : job.script;
  const reached = new Set([...own, ...(job.definitions ?? []), ...BUILD, ...ofKind('package')]);
  const add = (files: readonly string[]): void => {
    for (const file of files) reached.add(file);
  };
  // The loop also visits the files that it adds.
  let hasLab = false;
  for (const file of reached) {
    const { names = [] } = source.files.get(file) ?? {};
    const kind = kindOf(file);
    if (kind !== 'package' && file !== CATALOGUE) add(names);
    // A test or a tool that imports the catalogue may play any scenario, unless its job says which.
    if (names.includes(CATALOGUE) && kind !== 'lab' && job.definitions === undefined) add(ofKind('scenarios'));
    // The lab starts scripts and builds applications by computed paths, so it counts as a whole.
    if (kind === 'lab' && !hasLab) add(ofKind('lab'));
    hasLab ||= kind === 'lab';
  }
  return reached;
};

export const digestOf = (job: Job, source: Source): string => {
  const { reads = [], environment } = job;
  const command = isVitestJob(job) ? filesOf(job) : job.script;
  const reached = reachedBy(job, source);
  const isRead = (file: string): boolean => {
    const kind = kindOf(file);
    if (kind === 'docs') return reads.includes('docs') || reached.has(file);
    if (kind === 'pins') return command.some((each) => each.startsWith('test/simulation/'));
    return reads.includes('code') || reached.has(file);
  };
  const files = [...source.files].flatMap(([file, { digest }]) => (isRead(file) ? [[file, digest]] : []));
  const revision = reads.includes('commit') ? source.revision : null;
  return hash('sha256', JSON.stringify({ command, environment, files, revision })).slice(0, 16);
};
