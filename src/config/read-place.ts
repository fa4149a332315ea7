/**
 * Reads only the account, region and stage of a fleets file. A mistake inside a fleet must not prevent a pause, but a mistake
 * that could hide the region or stage must not send the command to another deployment.
 */
import * as v from 'valibot';
import { fileInvalid } from '../controller/errors.ts';
import { asMeant } from './coercion.ts';
import { type Deployment, deployField } from './deploy-field.ts';
import { field } from './field.ts';
import { readFleetsText } from './fleets-text.ts';
import { readFleets } from './read-fleets.ts';
import { typedText } from './typed-text.ts';
import { readYaml, type YamlSource } from './yaml-source.ts';

export type Place = Pick<Deployment, 'account' | 'region' | 'stage'>;

/** @throws ConfigInvalid when the file cannot be read, or leaves in doubt which deployment it describes. */
export const readPlace = (path: string): Place => {
  const text = readFleetsText(path);
  // A fleets file without these keywords refers to the default deployment, whatever else is wrong in it.
  if (/^\W*fleets\W/m.test(text) && !/deploy|stage|region|account/i.test(text)) return {};
  const source = readYaml(text);
  const place = source.problems.length > 0 ? placeInBroken(text) : placeIn(source);
  if (place !== null) return place;
  // The full check reports each problem with its line.
  readFleets(text, path);
  throw fileInvalid(path, 'does not say which deployment it describes');
};

/** The line `deploy:` at the left margin, with the indented lines, comments and empty lines after it. */
const DEPLOY_BLOCK = /^deploy:.*(?:\n(?:[ #].*)?$)*/m;
const PLACE_KEY = /\b(deploy|stage|region|account)["']?\s*:/i;

/**
 * A file with invalid YAML still identifies its deployment if the `deploy:` block is valid by itself, and no other line
 * could belong to it.
 */
const placeInBroken = (typed: string): Place | null => {
  const text = typedText(typed);
  const [block] = DEPLOY_BLOCK.exec(text) ?? [];
  if (block === undefined) return null;
  const others = text.replace(DEPLOY_BLOCK, '').replaceAll(/^ *#.*/gm, '');
  const source = readYaml(`${block}\nfleets: {}`);
  return PLACE_KEY.test(others) || source.problems.length > 0 ? null : placeIn(source);
};

const placeIn = (source: YamlSource): Place | null => {
  const value = asMeant(source);
  const deploy = field(value, 'deploy');
  const parsed = v.safeParse(deployField, deploy);
  if (!parsed.success) return null;
  const { region, stage } = parsed.output;
  if (region !== undefined && stage !== undefined) return parsed.output;
  return field(value, 'fleets') === undefined || hasStrayPlace(value) ? null : parsed.output;
};

/** A misspelt or wrongly indented `deploy:` block shows as an unknown top-level field, or as its fields among the fleets. */
const hasStrayPlace = (value: unknown): boolean =>
  Object.keys(value ?? {}).some((name) => !/^(fleets|deploy|x-.*)$/.test(name)) ||
  mentionsPlace(field(value, 'fleets'));

const mentionsPlace = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  Object.entries(value).some(
    ([name, inner]) => (/^(stage|region|account)$/.test(name) && typeof inner !== 'object') || mentionsPlace(inner),
  );
