/** A repository of one's own, as `quorate init` writes it. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, inject, it } from 'vitest';
import { run } from '../../src/cli/program.ts';
import { readFleetsFile } from '../../src/config/read-fleets.ts';
import { LISTENER } from '../package/fleets.ts';
import { NOW_MS } from './cli.ts';

const newFolder = (): string => mkdtempSync(join(inject('scratch'), 'init-'));

/** Runs it with a person who gives these answers by what the question is about, and else presses Enter. */
const init = async (folder: string, answers: Readonly<Record<string, string>> = {}) => {
  const [out, error, asked]: [string[], string[], string[]] = [[], [], []];
  const exit = await run(
    ['init', folder, '--no-aws'],
    {
      out: (line) => void out.push(line),
      error: (line) => void error.push(line),
      colours: false,
      nowMs: () => NOW_MS,
      ask: async (question) => {
        asked.push(question);
        const about = Object.keys(answers).find((words) => question.includes(words));
        return await Promise.resolve(about === undefined ? '' : (answers[about] ?? ''));
      },
    },
    new AbortController().signal,
  );
  return { exit, asked, out: out.join('\n'), error: error.join('\n') };
};

const STANDBY = {
  'short name': 'shop',
  'Auto Scaling group': 'shop-blue',
  'cluster name [dev]': 'blue',
  'standby group': 'shop-green',
  'cluster name there': 'green',
  'ARN of the listener': LISTENER,
  'Session maps': 'sessions, carts',
};

describe('quorate init', () => {
  it('writes a fleet in shadow, the package, and what git ignores', async () => {
    const folder = newFolder();

    const { exit, out } = await init(folder);

    expect(exit).toBe(0);
    expect(out).toContain('fleets.yml is fine: 1 fleet');
    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([
      { name: 'api', policy: { mode: 'shadow', failover: 'tell' } },
    ]);
    expect(readFileSync(join(folder, '.gitignore'), 'utf8')).toBe(
      'node_modules/\n.quorate/\n.quorate-recordings/\n',
    );
    const { devDependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
      devDependencies: { quorate: string };
    };
    expect(resolve(folder, devDependencies.quorate.replace('file:', ''))).toBe(process.cwd());
  });

  it('recommends a failover that begins by itself where there is a standby', async () => {
    const folder = newFolder();

    const { exit, asked } = await init(folder, STANDBY);

    expect(exit).toBe(0);
    expect(asked.find((question) => question.includes('may Quorate'))).toMatch(
      /may Quorate fail over automatically\?.* \[yes, recommended\]: $/,
    );
    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([
      {
        name: 'shop',
        group: 'shop-blue',
        member: { cluster: 'blue' },
        standby: { group: 'shop-green', cluster: 'green' },
        routing: { arn: LISTENER },
        sessions: { maps: ['sessions', 'carts'] },
        policy: { failover: 'act' },
      },
    ]);
  });

  it('lets a person begin it when that is the answer', async () => {
    const folder = newFolder();

    await init(folder, { ...STANDBY, 'automatically?': 'no' });

    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([
      { policy: { failover: 'tell' } },
    ]);
  });

  it('explains each line of the fleet, whose tag has its name', async () => {
    const folder = newFolder();
    await init(folder, STANDBY);

    const lines = readFileSync(join(folder, 'fleets.yml'), 'utf8').split('\n');

    const unexplained = lines.filter(
      (line, at) => /^ {4}\w/.test(line) && !/^ +#/.test(lines[at - 1] ?? ''),
    );
    expect(unexplained).toEqual([]);
    expect(lines.join('\n')).toContain('the tag quorate:fleet=shop on');
  });

  it('tells at once which answer is wrong, and where to mend it', async () => {
    const { exit, error } = await init(newFolder(), { 'IPv4 block': '10.77.3.0/16' });

    expect(exit).toBe(1);
    expect(error).toMatch(/fleets\.yml:\d+: fleets\.api\.networks\.0: found "10\.77\.3\.0\/16"/);
  });

  it("writes nothing into Quorate's own folder", async () => {
    const { exit, asked, error } = await init('.');

    expect([exit, asked]).toEqual([2, []]);
    expect(error).toContain('name a folder, as in ../our-quorate');
  });

  it('changes nothing that is there', async () => {
    const folder = newFolder();
    writeFileSync(join(folder, 'package.json'), '{}');
    writeFileSync(join(folder, '.gitignore'), 'dist/\n.quorate/');
    await init(folder);
    const fleets = readFileSync(join(folder, 'fleets.yml'), 'utf8');

    const { exit, asked, error } = await init(folder, STANDBY);

    expect([exit, asked]).toEqual([2, []]);
    expect(error).toContain('fleets.yml is there already, and is left as it is');
    expect(readFileSync(join(folder, 'fleets.yml'), 'utf8')).toBe(fleets);
    expect(readFileSync(join(folder, 'package.json'), 'utf8')).toBe('{}');
    expect(readFileSync(join(folder, '.gitignore'), 'utf8')).toBe(
      'dist/\n.quorate/\nnode_modules/\n.quorate-recordings/\n',
    );
  });
});
