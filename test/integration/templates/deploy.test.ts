import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { FLEETS } from '../../support/package/fleets.ts';
import { packaged } from '../../support/package/packaged.ts';
import { packageInto, runOffline, Template, zipEntries } from '../../support/package/template.ts';

const SERVERLESS = resolve('node_modules/serverless/bin/serverless.js');

const folder = mkdtempSync(join(tmpdir(), 'quorate-deploy-'));
let out = '';
let fleetsFile = '';

beforeAll(() => {
  ({ out, fleetsFile } = packaged('one'));
});
afterAll(() => rmSync(folder, { recursive: true }));

describe('deploying', () => {
  const deploy = (service: string) => runOffline(service, SERVERLESS, 'deploy');

  it('rejects a build whose fleets file has since changed', () => {
    writeFileSync(fleetsFile, `${FLEETS.one.text}# changed\n`);
    const { exit, output } = deploy(out);
    writeFileSync(fleetsFile, FLEETS.one.text);

    expect([exit, output]).toEqual([1, expect.stringContaining('npm run package comes first')]);
  });

  it('rejects network placeholders, in one line and without a stack trace', () => {
    const { exit, output } = deploy(out);

    expect([exit, output]).toEqual([1, expect.stringContaining('needs your own subnets')]);
    expect(output.match(/deploying needs/g)).toHaveLength(1);
    expect(output).not.toMatch(/^ +at /m);
  });

  it('rejects a service that was never built', async () => {
    const service = join(folder, 'unbuilt');
    for (const part of ['serverless.yml', 'infra']) {
      await cp(part, join(service, part), { recursive: true });
    }
    const { exit, output } = deploy(service);

    expect([exit, output]).toEqual([1, expect.stringContaining('nothing is built: npm run package')]);
    expect(output).not.toMatch(/^ +at /m);
  });

  it('rejects a region other than the one in the fleets file', () => {
    const { out: three } = packaged('three');
    const { exit, output } = runOffline(three, SERVERLESS, 'deploy', '--region', 'us-east-1');

    expect([exit, output]).toEqual([
      1,
      expect.stringContaining('names what is in eu-central-1, and this deploys to us-east-1'),
    ]);
  });

  it('rejects a region in another partition', () => {
    const { exit, output } = runOffline(out, SERVERLESS, 'deploy', '--region', 'cn-north-1');

    expect([exit, output]).toEqual([1, expect.stringContaining('cn-north-1 is in a partition of its own')]);
  });

  it('rejects fleets in two accounts', async () => {
    const service = join(folder, 'accounts');
    const { out: three, fleetsFile: path } = packaged('three');
    await cp('serverless.yml', join(service, 'serverless.yml'));
    await cp('infra', join(service, 'infra'), { recursive: true });
    const built = JSON.parse(readFileSync(join(three, 'dist/fleets.json'), 'utf8')) as object;
    const text = JSON.stringify({ ...built, path });
    mkdirSync(join(service, 'dist'));
    writeFileSync(
      join(service, 'dist/fleets.json'),
      text.replace('123456789012:listener-rule', '210987654321:listener-rule'),
    );
    const { exit, output } = deploy(service);

    expect([exit, output]).toEqual([1, expect.stringContaining('in the accounts 123456789012 and 210987654321')]);
  });

  it('rejects the example, in which no fleet is in act mode', () => {
    const { out: example } = packaged('example');
    const { exit, output } = deploy(example);

    const terminate = new Template(example).statement('ScheduleRole', 'Terminate');
    expect(terminate.Condition).toEqual({
      StringEquals: { 'aws:ResourceTag/quorate:fleet': ['(no fleet acts)'] },
    });
    expect([exit, output]).toEqual([1, expect.stringContaining('deploying needs a fleets.yml')]);
  });

  it('fails before anything is built if the fleets file is invalid', () => {
    const wrong = join(folder, 'wrong.yml');
    writeFileSync(wrong, 'fleets: {}');

    const { exit, output } = packageInto(join(folder, 'none'), wrong);

    expect([exit, output]).toEqual([1, expect.stringContaining('fleets: found no fleet')]);
    expect(output).not.toContain('Service packaged');
  });
});

describe('the zips', () => {
  it.each([
    ['schedule', 'schedule'],
    ['alarm', 'alarm'],
    ['query', 'query'],
    ['command', 'command'],
    ['pause', 'pause'],
    ['doctor', 'doctor'],
    ['probe-a', 'probe'],
    ['probe-b', 'probe'],
  ])('%s contains only its bundle, its fleets and its licences', (zip, name) => {
    const files = readdirSync(join(out, 'dist', name)).toSorted();
    expect(files.filter((file) => !file.startsWith('chunk-'))).toEqual([
      'LICENSES',
      'fleets.js',
      'index.js',
      'package.json',
    ]);
    expect(zipEntries(join(out, `${zip}.zip`))).toEqual(files.map((file) => `dist/${name}/${file}`));
  });

  it('are built for many fleets, and record the path of the fleets file', () => {
    const fleets = Array.from(
      { length: 20 },
      (_, i) => `  f${i}: { group: g${i}, networks: [10.77.0.0/16], member: { service: a.service } }\n`,
    );
    writeFileSync(join(folder, 'many.yml'), `fleets:\n${fleets.join('')}`);

    const build = resolve('tools/build.ts');
    const built = runOffline(folder, build, '--fleets', 'many.yml', '--out', 'service/dist');

    expect(built).toMatchObject({ exit: 0 });
    const fleetsJson = readFileSync(join(folder, 'service/dist/fleets.json'), 'utf8');
    expect(JSON.parse(fleetsJson)).toMatchObject({ source: 'many.yml', path: '../many.yml' });
  });

  it('contain the fleets of the file that they were packaged with', () => {
    expect(readFileSync(join(out, 'dist/probe/fleets.js'), 'utf8')).toContain('api.service');
  });
});
