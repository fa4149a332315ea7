/**
 * Starts an emulated AWS region with real members, and provides the shell environment of an operator who uses it from
 * outside the lab.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { delimiter, dirname } from 'node:path';
import { createInterface } from 'node:readline';

/** The environment and network settings that the lab prints once its cluster has formed. */
export type RegionSettings = Readonly<Record<string, string>>;

export const startRegion = async (
  ...options: readonly string[]
): Promise<{ region: ChildProcess; told: RegionSettings; logs: string }> => {
  const lab = [process.execPath, 'lab/cli/main.ts', 'cloud', '--port', '0', ...options];
  // The lab is killed when this process exits for any reason. `stopRegion` signals its process group, like Ctrl+C.
  const region = spawn('setpriv', ['--pdeathsig', 'KILL', ...lab], {
    stdio: ['ignore', 'pipe', 'inherit'],
    detached: true,
  });
  const told: Record<string, string> = {};
  let logs = '';
  for await (const line of createInterface({ input: region.stdout })) {
    for (const [, name = '', value = ''] of line.matchAll(/(\w+)=([^\s=]+)(?=\s|$)/g)) told[name] = value;
    logs = /^Logs: (.+?)\. To use/.exec(line)?.[1] ?? logs;
    if (line.startsWith('Ctrl+C')) break;
  }
  if (told['AWS_ENDPOINT_URL'] === undefined) throw new Error('the region did not come up');
  return { region, told, logs };
};

/** Stops the region and everything in it. */
export const stopRegion = async (region: ChildProcess | undefined): Promise<void> => {
  if (region?.pid === undefined || region.exitCode !== null) return;
  process.kill(-region.pid, 'SIGINT');
  await once(region, 'exit');
};

/**
 * Removes the environment variables set by the `npx` that runs this test, because they would mislead a nested `npx`.
 * The user's registry settings are kept.
 */
const withoutNpm = (environment: NodeJS.ProcessEnv): Record<string, string> =>
  Object.fromEntries(
    Object.entries(environment).flatMap(([name, value]) =>
      value === undefined || /^(npm_(?!config_registry)|INIT_CWD|VITEST|NODE_ENV)/.test(name) ? [] : [[name, value]],
    ),
  );

/** The environment of a user's shell: PATH has this Node.js binary, and no folder of the checkout. */
export const userEnvironment = (): Record<string, string> => {
  const own = (process.env['PATH'] ?? '').split(delimiter);
  const others = own.filter((folder) => !folder.includes('node_modules'));
  return {
    ...withoutNpm(process.env),
    PATH: [dirname(process.execPath), ...others].join(delimiter),
    AWS_ACCESS_KEY_ID: 'person',
    AWS_SECRET_ACCESS_KEY: 'lab',
    AWS_EC2_METADATA_DISABLED: 'true',
    // How often the Serverless Framework polls CloudFormation, in ms.
    SLS_AWS_MONITORING_FREQUENCY: '200',
  };
};
