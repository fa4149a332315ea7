/** Does the deployment match the fleets file? The function reports what it was deployed with, and the CLI compares that with its file. */
import * as v from 'valibot';
import type { DeployConfig } from '../../config/deploy-field.ts';
import { formatDuration } from '../../config/duration.ts';
import type { Fleet } from '../../config/fleet.ts';
import { nameInFile } from '../../config/policy-fields.ts';
import type { DataOf } from '../../core/model/stored/fields.ts';

/** The settings that concern one fleet, by their dotted names, each as a text. */
export const Configuration = v.record(v.string(), v.string());
export type Configuration = DataOf<typeof Configuration>;

/** Policy settings that the fleets file has next to `policy`, not inside it. */
const BESIDE_POLICY = /^policy\.(?=(mode|prefer|failover)$)/;
/** Settings that are derived from others. */
const DERIVED = /^(name|policy\.(isStartupGraceSet|standby|verifyBy|sessions|vault\b.*))$/;

/** @param fleets the names of all fleets of the deployment or the file */
export const configurationOf = (fleet: Fleet, deploy: DeployConfig, fleets: readonly string[]): Configuration => {
  // Account, region and stage select the deployment; they do not change it.
  const { account: _, region: __, stage: ___, ...settings } = deploy;
  return namedSettings({ ...fleet, deploy: settings, fleets });
};

/** The settings of a fleet as the fleets file names them. */
export const namedSettings = (fleet: unknown): Configuration =>
  Object.fromEntries(
    entriesOf('', fleet)
      .filter(([name]) => !DERIVED.test(name))
      .map(([name, value]) => [name.replace(BESIDE_POLICY, ''), value]),
  );

const entriesOf = (path: string, value: unknown): readonly (readonly [string, string])[] => {
  if (value === null || value === undefined) return [];
  if (Array.isArray(value)) return [[path, value.map(String).toSorted().join(', ')]];
  if (typeof value === 'object') {
    return Object.entries(value).flatMap(([key, inner]) => entriesOf(path === '' ? key : `${path}.${key}`, inner));
  }
  if (typeof value === 'number' && path.endsWith('Ms')) return [[nameInFile(path), formatDuration(value)]];
  return [[path, typeof value === 'string' ? value : JSON.stringify(value)]];
};

/** One clause for each setting that differs. */
export const differencesOf = (deployed: Configuration, file: Configuration): readonly string[] =>
  Object.keys({ ...deployed, ...file })
    .filter((name) => deployed[name] !== file[name])
    .map((name) => `${name} is ${file[name] ?? 'not set'} in the file, but ${deployed[name] ?? 'not set'} as deployed`);
