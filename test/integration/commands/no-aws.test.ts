/** The messages for a new user who has just cloned the project and has not configured AWS. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { missingProfile } from '../../../src/config/settings.ts';
import { newFile, quorate } from '../../support/cli/cli.ts';
import { COMMANDS } from '../../support/cli/commands.ts';

/** The environment variables from which the SDK reads a region or credentials. */
const AWS_VARIABLES = [
  'AWS_REGION',
  'AWS_DEFAULT_REGION',
  'AWS_PROFILE',
  'AWS_ACCESS_KEY_ID',
  'AWS_SECRET_ACCESS_KEY',
  'AWS_SESSION_TOKEN',
  'AWS_WEB_IDENTITY_TOKEN_FILE',
  'AWS_CONTAINER_CREDENTIALS_RELATIVE_URI',
  'AWS_CONTAINER_CREDENTIALS_FULL_URI',
];

beforeEach(() => {
  for (const name of AWS_VARIABLES) vi.stubEnv(name, undefined);
  vi.stubEnv('AWS_CONFIG_FILE', newFile(''));
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', newFile(''));
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
});
afterEach(() => {
  vi.unstubAllEnvs();
});

/** Adds `deploy` and `remove` to the commands. Without AWS settings, `deploy` must fail before it packages anything. */
const ALL: typeof COMMANDS = [...COMMANDS, ['nothing was deployed: ', 'deploy'], ['not removed: ', 'remove']];

/** Finds the error line among the progress lines and suggested fixes. */
const errorLineIn = (error: string, prefix: string): string | undefined =>
  error.split('\n').find((line) => line.startsWith(prefix));

describe('without a region', () => {
  it.each(ALL)('%s is the error from %s %s, with the variable to set', async (prefix, ...args) => {
    const { exit, out, error } = await quorate(...args);

    expect([exit, out]).toEqual([3, '']);
    expect(errorLineIn(error, prefix)).toMatch(/; set AWS_REGION /);
    expect(error).not.toContain('next tick');
  });
});

describe('without credentials', () => {
  beforeEach(() => {
    vi.stubEnv('AWS_REGION', 'eu-central-1');
  });

  it.each(ALL)('%s is the error from %s %s, with the variable to set', async (prefix, ...args) => {
    const { exit, out, error } = await quorate(...args);

    expect([exit, out]).toEqual([3, '']);
    expect(errorLineIn(error, prefix)).toMatch(/; set AWS_PROFILE, or /);
  });

  it.each(ALL)('%s%s %s reports the same in JSON', async (_, ...args) => {
    const { exit, out } = await quorate(...args, '--json');

    expect(exit).toBe(3);
    const { message, because } = JSON.parse(out) as Readonly<Record<string, string>>;
    expect(message ?? because).toContain('set AWS_PROFILE, or ');
  });
});

describe('with a profile that does not exist', () => {
  it.each(ALL)("%s is the error from %s %s, with the profile's name", async (prefix, ...args) => {
    const { exit, out, error } = await quorate(...args, '--profile', 'nihgt');

    expect([exit, out]).toEqual([3, '']);
    expect(errorLineIn(error, prefix)).toMatch(/: there is no AWS profile nihgt; /);
  });

  it.each([
    ['AWS_CONFIG_FILE', '[profile night]\nregion = eu-west-1\n'],
    ['AWS_SHARED_CREDENTIALS_FILE', '# old\n[ night ]\naws_access_key_id = AKIA\n'],
  ])('finds a profile that is defined in %s', (variable, text) => {
    expect(missingProfile({ AWS_PROFILE: 'night', [variable]: newFile(text) })).toBeNull();
  });
});
