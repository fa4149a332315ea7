/**
 * Reads only the account, region and stage of a fleets file. A mistake inside a fleet must not prevent a pause, but a mistake
 * that could hide the region or stage must not send the command to another deployment.
 */
import * as v from 'valibot';
import { fileInvalid } from '../controller/errors.ts';
import { coercedValueOf } from './coercion.ts';
import { type DeployConfig, deployField } from './deploy-field.ts';
import { field } from './field.ts';
import { readFleetsText } from './fleets-text.ts';
import { readFleets } from './read-fleets.ts';
import { normalizedText } from './typed-text.ts';
import { readYaml, type YamlSource } from './yaml-source.ts';

export type DeploymentSelector = Pick<DeployConfig, 'account' | 'region' | 'stage'>;

/** @throws ConfigInvalid when the file cannot be read, or leaves in doubt which deployment it describes. */
export const readDeploymentSelector = (path: string): DeploymentSelector => {
  const text = readFleetsText(path);
  // A fleets file without these keywords refers to the default deployment, whatever else is wrong in it.
  if (/^\W*fleets\W/m.test(text) && !/deploy|stage|region|account/i.test(text)) return {};
  const source = readYaml(text);
  const selector = source.problems.length > 0 ? selectorInInvalidYaml(text) : selectorIn(source);
  if (selector !== null) return selector;
  // The full check reports each problem with its line.
  readFleets(text, path);
  throw fileInvalid(path, 'does not say which deployment it describes');
};

/** The line `deploy:` at the left margin, with the indented lines, comments and empty lines after it. */
const DEPLOY_BLOCK = /^deploy:.*(?:\n(?:[ #].*)?$)*/m;
const SELECTOR_KEY = /\b(deploy|stage|region|account)["']?\s*:/i;

/**
 * A file with invalid YAML still identifies its deployment if the `deploy:` block is valid by itself, and no other line
 * could belong to it.
 */
const selectorInInvalidYaml = (typed: string): DeploymentSelector | null => {
  const text = normalizedText(typed);
  const [block] = DEPLOY_BLOCK.exec(text) ?? [];
  if (block === undefined) return null;
  const others = text.replace(DEPLOY_BLOCK, '').replaceAll(/^ *#.*/gm, '');
  const source = readYaml(`${block}\nfleets: {}`);
  return SELECTOR_KEY.test(others) || source.problems.length > 0 ? null : selectorIn(source);
};

const selectorIn = (source: YamlSource): DeploymentSelector | null => {
  const value = coercedValueOf(source);
  const deploy = field(value, 'deploy');
  const parsed = v.safeParse(deployField, deploy);
  if (!parsed.success) return null;
  const { region, stage } = parsed.output;
  if (region !== undefined && stage !== undefined) return parsed.output;
  return field(value, 'fleets') === undefined || hasStraySelector(value) ? null : parsed.output;
};

/** A misspelt or wrongly indented `deploy:` block shows as an unknown top-level field, or as its fields among the fleets. */
const hasStraySelector = (value: unknown): boolean =>
  Object.keys(value ?? {}).some((name) => !/^(fleets|deploy|x-.*)$/.test(name)) ||
  mentionsSelector(field(value, 'fleets'));

const mentionsSelector = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  Object.entries(value).some(
    ([name, inner]) => (/^(stage|region|account)$/.test(name) && typeof inner !== 'object') || mentionsSelector(inner),
  );
