/**
 * Reads only the account, region and stage of a fleets file. Mistakes inside a fleet are ignored, because they must not
 * prevent `quorate pause`. A mistake that could hide the region or stage is an error, because the command could
 * otherwise reach another deployment.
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
  // The deployment is unclear. Validating the whole file throws an error that lists each problem with its line.
  readFleets(text, path);
  throw fileInvalid(path, 'does not say which deployment it describes');
};

/** The line `deploy:` at the left margin, with the indented lines, comments and empty lines after it. */
const DEPLOY_BLOCK = /^deploy:.*(?:\n(?:[ #].*)?$)*/m;
const SELECTOR_KEY = /\b(deploy|stage|region|account)["']?\s*:/i;

/**
 * Reads the account, region and stage from a file with YAML syntax errors. This succeeds only if the `deploy:` block is
 * valid by itself, and none of its keys appears elsewhere in the file. Otherwise it returns `null`.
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

/**
 * Detects signs of a misspelt or wrongly indented `deploy:` block: an unknown top-level field, or a `stage`, `region`
 * or `account` field somewhere under `fleets`.
 */
const hasStraySelector = (value: unknown): boolean =>
  Object.keys(value ?? {}).some((name) => !/^(fleets|deploy|x-.*)$/.test(name)) ||
  mentionsSelector(field(value, 'fleets'));

const mentionsSelector = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  Object.entries(value).some(
    ([name, inner]) => (/^(stage|region|account)$/.test(name) && typeof inner !== 'object') || mentionsSelector(inner),
  );
