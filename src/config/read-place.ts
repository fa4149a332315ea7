/**
 * Reads only the account, region and stage of a fleets file, and the names of its fleets. A bad value of any other
 * field is ignored, because it must not prevent `quorate pause`. A mistake that could hide the account, region or stage
 * is an error, because the command could otherwise reach another deployment.
 */
import * as v from 'valibot';
import { fileInvalid } from '../controller/errors.ts';
import { coercedValueOf } from './coercion.ts';
import { type DeployConfig, deployBlock } from './deploy-field.ts';
import { field } from './field.ts';
import { readFleetsText } from './fleets-text.ts';
import { nearest } from './nearest.ts';
import { readFleets } from './read-fleets.ts';
import { readYaml, type YamlSource } from './yaml-source.ts';

const SELECTORS = ['account', 'region', 'stage'] as const;
type Selector = (typeof SELECTORS)[number];
export type DeploymentSelector = Pick<DeployConfig, Selector>;

const selectorSchema = v.object(v.pick(deployBlock, SELECTORS).entries);
/** The other fields of `deploy`. */
const settingsSchema = v.omit(deployBlock, SELECTORS);
const SETTINGS = Object.keys(settingsSchema.entries);

/** @throws ConfigInvalid when the file cannot be read, or leaves in doubt which deployment it describes. */
export const readDeploymentSelector = (path: string): DeploymentSelector => {
  const text = readFleetsText(path);
  // A fleets file without these keywords refers to the default deployment, whatever else is wrong in it.
  if (/^[^\w\n]*fleets\W/m.test(text) && !/deploy|stage|region|account/i.test(text)) return {};
  const source = readLeniently(text);
  const selector = source.problems.length > 0 ? selectorInInvalidYaml(text) : selectorIn(source);
  return selector ?? refuse(text, path, 'does not say which deployment it describes');
};

/** @throws ConfigInvalid when the file cannot be read, or leaves in doubt which fleets it has. */
export const readFleetNames = (path: string): readonly string[] => {
  const text = readFleetsText(path);
  const fleets = field(readLeniently(text).value, 'fleets');
  const names = isBlock(fleets) ? Object.keys(fleets) : [];
  return names.length > 0 ? names : refuse(text, path, 'names no fleet');
};

/** Validating the whole file throws an error that lists each problem with its line. @throws ConfigInvalid */
const refuse = (text: string, path: string, otherwise: string): never => {
  readFleets(text, path);
  throw fileInvalid(path, otherwise);
};

const isBlock = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** The line `deploy:` at the left margin, with the indented lines, comments and empty lines after it. */
const DEPLOY_BLOCK = /^deploy:[^\n]*(?:\n+[ #][^\n]*)*/m;
/** An indented field, with the lines after it that are indented further or are items of its list. */
const NESTED_FIELD = /^( +)(\w+):.*(?:\n\1[ -].*)*/gm;
const SELECTOR_KEY = /\b(deploy|stage|region|account)["']?\s*:/i;

/** Parses the text. If it has a syntax error, it is parsed again without the settings of `deploy`. */
const readLeniently = (text: string): YamlSource => {
  const source = readYaml(text);
  return source.problems.length === 0 ? source : readYaml(withoutSettings(text));
};

const withoutSettings = (text: string): string =>
  text.replace(DEPLOY_BLOCK, (block) =>
    block.replaceAll(NESTED_FIELD, (lines, _indent, name: string) =>
      SETTINGS.includes(name) && !SELECTOR_KEY.test(lines) ? '' : lines,
    ),
  );

/**
 * Reads the account, region and stage from a file with YAML syntax errors. This succeeds only if the `deploy:` block is
 * valid by itself, and none of its keys appears elsewhere in the file. Otherwise it returns `null`.
 */
const selectorInInvalidYaml = (typed: string): DeploymentSelector | null => {
  const text = withoutSettings(typed);
  const [block] = DEPLOY_BLOCK.exec(text) ?? [];
  if (block === undefined) return null;
  const others = text.replace(DEPLOY_BLOCK, '').replaceAll(/^ *#.*/gm, '');
  const source = readYaml(`${block}\nfleets: {}`);
  return SELECTOR_KEY.test(others) || source.problems.length > 0 ? null : selectorIn(source);
};

const selectorIn = (source: YamlSource): DeploymentSelector | null => {
  const value = coercedValueOf(source);
  const deploy = field(value, 'deploy') ?? {};
  const parsed = v.safeParse(selectorSchema, deploy);
  if (!parsed.success || !isBlock(deploy)) return null;
  const omitted = SELECTORS.filter((name) => parsed.output[name] === undefined);
  return omitted.some((name) => mayHide(value, deploy, name)) ? null : parsed.output;
};

/** Whether a selector that `deploy` omits may be in the file after all: misspelt, or wrongly indented. */
const mayHide = (value: unknown, deploy: object, selector: Selector): boolean => {
  const fleets = field(value, 'fleets');
  const strays = [
    ...Object.entries(value ?? {}).filter(([name]) => name !== 'fleets' && name !== 'deploy'),
    ...Object.entries(deploy).filter(([name]) => !Object.hasOwn(deployBlock.entries, name)),
  ];
  const invalid = Object.entries(deploy).filter(([name, inner]) => !v.is(deployBlock, { [name]: inner }));
  if (mentions([fleets, Object.fromEntries([...strays, ...invalid])], selector)) return true;
  // An omitted account only skips a check, so only a name that resembles it counts. An omitted region or stage selects
  // another deployment, so every name counts that is not plainly meant to be another.
  return selector === 'account'
    ? strays.some(([name]) => nearest(name, [selector]) !== null)
    : fleets === undefined || strays.some(([name]) => !isMisspeltSetting(name));
};

/** `stag` resembles the setting `tags`, but it is nearer to `stage`. */
const isMisspeltSetting = (name: string): boolean =>
  SETTINGS.includes(nearest(name, [...SELECTORS, ...SETTINGS]) ?? '');

/** Whether the selector occurs as a field with a plain value, or inside a text that has swallowed the next line. */
const mentions = (value: unknown, selector: Selector): boolean =>
  typeof value === 'string'
    ? new RegExp(`(?:^|\\s)${selector}:`).test(value)
    : typeof value === 'object' &&
      Object.entries(value ?? {}).some(
        ([name, inner]) =>
          (name === selector && typeof inner !== 'object') || mentions(inner, selector) || mentions(name, selector),
      );
