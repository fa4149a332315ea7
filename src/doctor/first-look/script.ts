/**
 * Builds the script that `quorate audit --group` runs through `AWS-RunShellScript`. It is the script of the deployed
 * document `read-member`, preceded by a search for the values that a fleets file would supply.
 */
import { readFileSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { join } from 'node:path';
import { QuorateError } from '../../controller/errors.ts';
import { HOME } from '../../deploy/home.ts';

export interface ScriptValues {
  /** The private addresses of the group's instances. They identify a member that listens on an unusual port. */
  readonly peers: readonly string[];
  readonly port?: string | undefined;
  readonly cluster?: string | undefined;
}

export class InvalidScriptValue extends QuorateError {
  override readonly name = 'InvalidScriptValue';
}

const DOCUMENT = 'infra/host/read-member.yml';
const SEARCH = ['infra/host/find-member.sh', 'infra/host/identify-member.sh'];
const LAST_PORT = 65_535;
/** The pattern of the document's parameter `Cluster`. */
const CLUSTER = /^[A-Za-z0-9][A-Za-z0-9:_.@-]{0,127}$/;

/** No valid value has a character that a shell or SSM would interpret. @throws InvalidScriptValue */
export const validateScriptValues = ({ peers, port, cluster }: ScriptValues): void => {
  if (port !== undefined && !(/^[1-9]\d{0,4}$/.test(port) && Number(port) <= LAST_PORT)) {
    throw new InvalidScriptValue(`--member-port is a number from 1 to ${LAST_PORT}, not ${port}`);
  }
  if (cluster !== undefined && !CLUSTER.test(cluster)) {
    throw new InvalidScriptValue(
      '--cluster has up to 128 letters, digits and :_.@-, and begins with a letter or digit',
    );
  }
  const invalid = peers.find((peer) => !isIPv4(peer));
  if (invalid !== undefined) throw new InvalidScriptValue(`EC2 reported ${invalid}, which is not an IPv4 address`);
};

const read = (file: string): string => readFileSync(join(HOME, file), 'utf8').replaceAll('\r\n', '\n');

/**
 * Removes the comment lines, as the deployment does (infra/stack/script-comments.cjs), and the lines that take the
 * document's parameters, because SSM would try to resolve their placeholders.
 */
const bodyOf = (file: string): string => read(file).replaceAll(/^( *#( .*|!.*)?|.*"\{\{\w+\}\}".*)\n/gm, '');

/** @throws InvalidScriptValue */
export const auditScript = (values: ScriptValues): string => {
  validateScriptValues(values);
  const { peers, port = '', cluster = '' } = values;
  const deployed = Array.from(read(DOCUMENT).matchAll(/\$\{file\((.+?)\)\}/g), ([, file = '']) => file);
  return [
    '#!/bin/bash',
    '# quorate audit: prints the settings of the Hazelcast member on this host, and changes nothing. Run it as root.',
    '# The files named below are in the package, with their comments.',
    `peers='${peers.join(' ')}'`,
    `wanted='${port}'`,
    `cluster='${cluster}'`,
    ...deployed.toSpliced(-1, 0, ...SEARCH).map((file) => `\n# ${file}\n${bodyOf(file).trim()}`),
  ].join('\n');
};
