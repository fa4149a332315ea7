import { expect, it } from 'vitest';
import type { SandboxContext } from '../../../tools/sandbox/context.ts';
import { readConsole } from '../../../tools/sandbox/hosts.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { ec2Error, ec2Xml } from '../../support/aws/wire-server.ts';

const { clients, answer } = useWire(() => ({}));
const output = (text: string) => ec2Xml('GetConsoleOutput', `<output>${btoa(text)}</output>`);

it.each([
  ['has text', output('latest'), 'latest'],
  ['is empty, as after a termination', output(''), 'buffered'],
  ['is refused', ec2Error('UnsupportedOperation', 'no'), 'buffered'],
])('reads a console whose latest output %s', async (_, latest, line) => {
  answer({ GetConsoleOutput: ({ Latest }) => (Latest === 'true' ? latest : output('buffered')) });

  expect(await readConsole({ account: clients() } as unknown as SandboxContext, 'i-1')).toEqual([line]);
});
