/** The prerequisites of test jobs: how to detect missing tools, and what to download or build first. */
import { join } from 'node:path';
import { mustRun } from '../../lab/namespaces/command.ts';
import { PATHS } from '../../lab/setup/paths.ts';
import { prepare, prepareDebian, prepareMoto, prepareTerraform } from '../../lab/setup/prepare.ts';
import {
  type MissingTool,
  missingAwsCli,
  missingBrowser,
  missingDebootstrap,
  missingFilters,
  missingHostTools,
  missingMicromamba,
  missingPython,
  missingTools,
  setUp,
} from '../../lab/setup/tools.ts';
import { CHECKOUT } from './projects.ts';

/** Where the functions are built, once for all jobs of a run. Jobs get this path in `BUILT_FUNCTIONS`. */
export const BUILT_FUNCTIONS = join(PATHS.work, 'functions');

const buildFunctions = async (): Promise<void> => {
  const args = ['tools/build.ts', '--fleets', 'fleets.example.yml', '--out', BUILT_FUNCTIONS];
  await mustRun(process.execPath, args, { cwd: CHECKOUT, signal: AbortSignal.timeout(600_000) });
};

interface Provider {
  readonly missing?: () => readonly MissingTool[];
  readonly prepare?: () => Promise<void>;
}

const REQUIREMENTS = {
  functions: { prepare: buildFunctions },
  linux: { missing: missingHostTools },
  moto: { missing: () => [...missingHostTools(), ...missingPython()], prepare: prepareMoto },
  lab: { missing: missingTools, prepare: async () => await prepare() },
  oldHazelcast: { missing: missingTools, prepare: async () => await prepare(['2.6']) },
  filters: { missing: missingFilters },
  browser: { missing: missingBrowser },
  awsCli: { missing: missingAwsCli },
  debian: { missing: missingDebootstrap, prepare: prepareDebian },
  terraform: { missing: missingMicromamba, prepare: prepareTerraform },
} satisfies Record<string, Provider>;

export type Requirement = keyof typeof REQUIREMENTS;

/**
 * Installs missing packages in CI, and then runs the downloads and builds.
 * @returns the tools that are still missing
 * @throws Error with the message of the download or build that failed
 */
export type Provide = (needs: readonly Requirement[]) => Promise<readonly MissingTool[]>;

/** Each requirement is provided once, when it is first requested. */
export const createProvider = (): Provide => {
  const provided = new Map<Requirement, Promise<readonly MissingTool[]>>();
  return async (needs) => {
    for (const need of needs) {
      const result = provided.get(need) ?? provide(REQUIREMENTS[need]);
      provided.set(need, result);
      const missing = await result;
      if (missing.length > 0) return missing;
    }
    return [];
  };
};

const provide = async (provider: Provider): Promise<readonly MissingTool[]> => {
  const missing = setUp(provider.missing ?? (() => []));
  if (missing.length === 0) await provider.prepare?.();
  return missing;
};
