/** Runs OpenTofu with the real AWS provider against an emulated region. */
import { once } from 'node:events';
import { globSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { run } from '../../../lab/namespaces/command.ts';
import { PATHS } from '../../../lab/setup/paths.ts';
import { awsEnvironment, listen } from '../aws/listen.ts';

const DEADLINE_MS = 280_000;

export interface Tofu {
  /** @throws Error with OpenTofu's output */
  readonly apply: (...args: readonly string[]) => Promise<string>;
  /** The planned changes, such as `aws_lb.api will be created`. @throws Error with OpenTofu's output */
  readonly plan: () => Promise<readonly string[]>;
  /** The requests for any host but the emulator. A proxy on loopback records and refuses them. */
  readonly refused: readonly string[];
  readonly stop: () => Promise<void>;
}

/** @throws Error if OpenTofu or the provider is not installed */
export const startTofu = async (folder: string, endpoint: string): Promise<Tofu> => {
  const [provider] = globSync(join(PATHS.terraform, 'plugins/*/hashicorp/aws/*/*'));
  if (provider === undefined) throw new Error('OpenTofu is not installed: npm run test:full -- --only lab.terraform');
  const refused: string[] = [];
  const proxy = createServer(({ url = '' }, response) => {
    refused.push(url);
    response.writeHead(403).end();
  }).on('connect', ({ url = '' }, socket) => {
    refused.push(url);
    socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
  });
  const proxyUrl = `http://127.0.0.1:${await listen(proxy)}`;
  // With an override, OpenTofu needs no `init` and no registry, and does not hash the provider on every run.
  const settings = join(folder, 'tofu.rc');
  writeFileSync(settings, `provider_installation {\n  dev_overrides { "hashicorp/aws" = "${provider}" }\n}\n`);
  const environment = {
    ...awsEnvironment(endpoint),
    AWS_ACCESS_KEY_ID: 'terraform',
    HOME: folder,
    HTTP_PROXY: proxyUrl,
    HTTPS_PROXY: proxyUrl,
    NO_PROXY: '127.0.0.1',
    CHECKPOINT_DISABLE: '1',
    TF_CLI_CONFIG_FILE: settings,
  };
  const tofu = async (...args: readonly string[]) => {
    const options = { cwd: folder, environment, signal: AbortSignal.timeout(DEADLINE_MS) };
    const ended = await run(join(PATHS.terraform, 'bin/tofu'), [...args, '-no-color', '-input=false'], options);
    if (ended.exitCode === 1 || ended.exitCode > 2) throw new Error(`${ended.stderr}${ended.stdout}`);
    return ended;
  };
  return {
    refused,
    apply: async (...args) => (await tofu('apply', '-auto-approve', ...args)).stdout,
    plan: async () => {
      const { exitCode, stdout } = await tofu('plan', '-detailed-exitcode');
      return exitCode === 0 ? [] : (stdout.match(/(?<=^ {2}# ).* (will|must) be .*/gm) ?? [stdout]);
    },
    stop: async () => void (await once(proxy.close(), 'close')),
  };
};
