/** `quorate doctor`: what is asked of the deployed function, and what a person is told. */
import { expect, it } from 'vitest';
import {
  type Check,
  capabilityOf,
  failed,
  notChecked,
  passed,
  verdictOf,
} from '../../src/doctor/report.ts';
import { NOW_MS, quorate, TWO_FLEETS } from './cli.ts';
import { type Answer, startFunctions } from './functions.ts';

const replyWith = (evict: readonly Check[]): Answer => {
  const capabilities = [
    capabilityOf('detect', [passed('probes', '2 probers reach 3 members')]),
    capabilityOf('evict', evict),
  ];
  const about = { fleet: 'api', atMs: NOW_MS, tookMs: 1, mode: 'act', incident: null };
  return {
    returns: { ok: true, report: { ...about, verdict: verdictOf(capabilities), capabilities } },
  };
};

const HOSTS = passed('hosts', '3 hosts can kill and fence');
const COMMAND = `aws ec2 create-tags --resources i-0a1b2c3d4e5f60001 --tags Key=quorate:fleet,Value=api`;
const UNTAGGED = failed('instance-tags', 'no tag', { fix: 'tag it', commands: [COMMAND] });

it('prints a line for each capability, and each command in one piece', async () => {
  const asked = await startFunctions(() => replyWith([HOSTS, UNTAGGED]));
  const { exit, out } = await quorate('doctor');

  expect(asked).toEqual([
    { functionName: 'quorate-prod-doctor', event: { fleet: 'api', trigger: 'person' } },
  ]);
  expect(exit).toBe(1);
  expect(out.split('\n')).toEqual([
    'api  doctor, mode act',
    'detect         OK           2 probers reach 3 members',
    'evict          FAILED       no tag',
    '               fix          tag it',
    `  ${COMMAND}`,
    '               passed       3 hosts can kill and fence',
  ]);
});

it.each([
  [[HOSTS], 0, 'fine'],
  [[HOSTS, notChecked('permissions', 'shadow mode')], 3, 'unknown'],
])('ends with the verdict: %#', async (checks, exit, verdict) => {
  await startFunctions(() => replyWith(checks));
  const ran = await quorate('doctor', '--json');

  expect([ran.exit, JSON.parse(ran.out).verdict]).toEqual([exit, verdict]);
});

it('checks every fleet of the file, also when one is not deployed', async () => {
  await startFunctions(({ event }) =>
    event['fleet'] === 'api'
      ? { status: 404, code: 'ResourceNotFoundException' }
      : replyWith([UNTAGGED]),
  );
  const { exit, out } = await quorate('doctor', '--json', '--fleets', TWO_FLEETS);

  expect(exit).toBe(1);
  expect(JSON.parse(out).fleets).toMatchObject([
    { verdict: 'unknown', because: expect.stringContaining('npx quorate deploy') },
    { verdict: 'unhealthy' },
  ]);
});
