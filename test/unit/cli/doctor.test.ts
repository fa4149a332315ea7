/** `quorate doctor`: its request to the deployed function, and its output. */
import { expect, it } from 'vitest';
import { checkFile } from '../../../src/cli/inspect/doctor-file.ts';
import type { GlobalOptions } from '../../../src/cli/shared/options.ts';
import { readFleetsFile } from '../../../src/config/read-fleets.ts';
import { configurationOf } from '../../../src/doctor/deployment/drift.ts';
import {
  type Check,
  capabilityOf,
  failed,
  notChecked,
  notConfigured,
  outOfReach,
  passed,
  ruledOutByShadow,
  verdictOf,
  warning,
} from '../../../src/doctor/report.ts';
import { FLEETS, NOW_MS, newFile, TWO_FLEETS } from '../../support/cli/cli.ts';
import { type Answer, startFunctions } from '../../support/cli/functions.ts';
import { useTranscript } from '../../support/cli/transcript.ts';

const { quorate, transcript } = useTranscript();

const DEPLOYED = configurationOf(readFleetsFile(FLEETS)[0]!, {}, ['api']);

const replyWith = (evict: readonly Check[], configuration: object | null = DEPLOYED, mode = 'act'): Answer => {
  const capabilities = [
    capabilityOf('detect', [passed('probes', '2 probers reach 3 members')]),
    capabilityOf('evict', evict),
  ];
  const about = { fleet: 'api', atMs: NOW_MS, tookMs: 1, mode, incident: null };
  const report = { ...about, verdict: verdictOf(capabilities), capabilities };
  return { returns: { ok: true, report, configuration, isStartupGraceSet: false } };
};

const HOSTS = passed('hosts', '3 hosts can kill and fence');
const COMMAND = `aws ec2 create-tags --resources i-0a1b2c3d4e5f60001 --tags Key=quorate:fleet,Value=api`;
const UNTAGGED = failed('instance-tags', 'no tag', { fix: 'tag it', commands: [COMMAND] });

it.each([
  { deployed: true, policy: '{}', drift: 'policy.startupGrace is not set in the file, but 5m as deployed' },
  {
    deployed: false,
    policy: '{ startupGrace: 5m }',
    drift: 'policy.startupGrace is 5m in the file, but not set as deployed',
  },
  { deployed: true, policy: '{ startupGrace: 5m }', drift: null },
])('compares whether the startup grace is set: %j', ({ deployed, policy, drift }) => {
  const fileWith = (text: string): string =>
    newFile(
      `fleets:\n  api: { mode: act, group: a, networks: [10.77.0.0/16], member: { service: a.service }, policy: ${text} }\n`,
    );
  const configuration = configurationOf(readFleetsFile(fileWith('{}'))[0]!, {}, ['api']);
  const options = { fleets: fileWith(policy), isOfFile: true, given: {} } as GlobalOptions;

  const { detail } = checkFile(options, 'api', { configuration, isStartupGraceSet: deployed });

  expect(detail).toBe(drift ?? 'the deployment matches it');
});

it('prints a line for each capability, and each command in one piece', async () => {
  const asked = await startFunctions(() => replyWith([HOSTS, UNTAGGED]));
  const { exit } = await quorate('doctor');

  expect(asked).toEqual([{ functionName: 'quorate-prod-doctor', event: { fleet: 'api', trigger: 'person' } }]);
  expect(exit).toBe(1);
  await expect(transcript()).toMatchFileSnapshot('golden/doctor/failed-check.txt');
});

it.each([
  [[HOSTS], 0, 'fine'],
  [[HOSTS, notChecked('permissions', 'throttled')], 3, 'unknown'],
])('ends with the verdict: %#', async (checks, exit, verdict) => {
  await startFunctions(() => replyWith(checks));
  const ran = await quorate('doctor', '--json');

  expect([ran.exit, JSON.parse(ran.out).verdict]).toEqual([exit, verdict]);
});

const EVERY_RESULT = [
  HOSTS,
  notConfigured('standby', 'no standby group'),
  warning('unit-enabled', 'the unit is not enabled'),
  notChecked('permissions', 'throttled'),
  failed('stack', 'Timeout is 3, deployed as 130; MemorySize is 128, deployed as 512', 'set it back'),
];

it('tells the results apart, and lists passed checks only with --verbose', async () => {
  await startFunctions(() => replyWith(EVERY_RESULT));
  await quorate('doctor');
  await quorate('doctor', '--verbose');

  await expect(transcript()).toMatchFileSnapshot('golden/doctor/every-result.txt');
});

it('keeps the statuses in JSON, and adds the kind', async () => {
  await startFunctions(() => replyWith([...EVERY_RESULT, ruledOutByShadow('restore', '')]));
  const checks: readonly Check[] = JSON.parse((await quorate('doctor', '--json')).out).capabilities[1].checks;

  expect(checks.map(({ status, isNotApplicable, kind }) => [status, isNotApplicable, kind])).toEqual([
    ['ok', undefined, undefined],
    ['not-checked', true, 'not-configured'],
    ['not-checked', true, 'warning'],
    ['not-checked', undefined, 'could-not-check'],
    ['failed', undefined, undefined],
    ['not-checked', true, 'shadow'],
  ]);
});

it.each<[string, Check, string, number]>([
  ['a pass', HOSTS, 'OK: no check failed', 0],
  ['an unused feature', notConfigured('a', 'b'), 'OK: no check failed', 0],
  ['a warning', warning('a', 'b'), 'OK: no check failed, 1 warning', 0],
  ['a check that the set-up rules out', outOfReach('a', 'b'), 'OK: no check failed, 1 check could not be completed', 0],
  ['a skipped check', notChecked('a', 'b'), 'NOT CHECKED: 1 check could not be completed', 3],
  ['a failure', UNTAGGED, 'FAILED: 1 check failed', 1],
])('prints the verdict on %s last, in each mode', async (_, check, verdict, code) => {
  let mode = '';
  await startFunctions(() => replyWith([check], DEPLOYED, mode));

  for (mode of ['act', 'shadow']) {
    const { exit, out } = await quorate('doctor');
    expect([out.split('\n').at(-1), exit]).toEqual([verdict, code]);
  }
});

it('passes a correct fleet in shadow mode, and says that nothing would be remediated', async () => {
  await startFunctions(() =>
    replyWith([HOSTS, ruledOutByShadow('permissions', 'IAM permissions')], DEPLOYED, 'shadow'),
  );
  const { exit, out } = await quorate('doctor');

  expect(exit).toBe(0);
  expect(out).toMatch(/^evict +SHADOW MODE +IAM permissions/m);
  expect(out).toMatch(/^Shadow mode only notifies.*\nOK: no check failed$/m);
  expect(out).not.toContain('NOT CHECKED');
});

it('checks every fleet of the file, also when one is not deployed', async () => {
  await startFunctions(({ event }) =>
    event['fleet'] === 'api' ? { status: 404, code: 'ResourceNotFoundException' } : replyWith([UNTAGGED]),
  );
  const { exit, out } = await quorate('doctor', '--json', '--fleets', TWO_FLEETS);

  expect(exit).toBe(1);
  expect(JSON.parse(out).fleets).toMatchObject([
    { verdict: 'unknown', because: expect.stringContaining('npx --no-install quorate deploy') },
    { verdict: 'unhealthy' },
  ]);
});

const CHANGED = newFile(`
deploy: { watcherMemory: 320 }
fleets:
  api: { mode: act, group: api, networks: [10.77.0.0/16], member: { service: api.service }, policy: { drain: 1m } }
  web: { group: web, networks: [10.77.0.0/16], member: { service: web.service } }
`);
const PINNED = ['--stage', 'prod', '--region', 'eu-central-1'];

it('names each difference between the fleets file and the deployment', async () => {
  await startFunctions(() => replyWith([HOSTS]));

  const { exit, out } = await quorate('doctor', '--fleet', 'api', '--fleets', CHANGED, '--json');

  expect(exit).toBe(1);
  expect(JSON.parse(out).file.detail.split('; ').toSorted()).toEqual([
    'deploy.watcherMemory is 320 in the file, but not set as deployed',
    'fleets is api, web in the file, but api as deployed',
    'mode is act in the file, but shadow as deployed',
    'policy.drain is 1m in the file, but 15s as deployed',
  ]);
});

it.each([
  ['a reply without a configuration', null, [], 3],
  ['an invalid file', DEPLOYED, ['--fleets', newFile('fleets: { api: {} }'), ...PINNED], 3],
  ["another stage's file", DEPLOYED, ['--fleets', CHANGED, ...PINNED.with(1, 'test')], 0],
])('does not compare with %s', async (_, configuration, flags, code) => {
  await startFunctions(() => replyWith([HOSTS], configuration));

  const { exit, out } = await quorate('doctor', '--fleet', 'api', ...flags);

  expect([exit, out]).toEqual([
    code,
    expect.stringMatching(`\nfleets file +NOT ${code === 0 ? 'CONFIGURED' : 'CHECKED'}`),
  ]);
});
