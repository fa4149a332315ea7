/**
 * Tests fleets files with the quirks that users, editors and web pages introduce. Each file is either read as intended
 * or rejected with a one-line error.
 */
import { spawnSync } from 'node:child_process';
import { appendFileSync, globSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { readFleets, readFleetsFile } from '../../../src/config/read-fleets.ts';
import { readDeploymentSelector } from '../../../src/config/read-place.ts';
import { ConfigInvalid } from '../../../src/controller/errors.ts';
import { newFile } from '../../support/cli/cli.ts';

const FOLDER = 'test/fixtures/fleets';

/** A valid fleet with additional lines, which replace fields of the same name. */
const withLines = (...lines: readonly string[]): string => {
  const names = lines.map((line) => /^\w+/.exec(line)?.[0]);
  const others = ['group: api-servers', 'networks: [10.77.0.0/16]', 'member: { service: api-server.service }'].filter(
    (line) => !names.includes(/^\w+/.exec(line)?.[0]),
  );
  return `fleets:\n  api:\n${[...lines, ...others].map((line) => `    ${line}\n`).join('')}`;
};

const problemsOf = (text: string): readonly string[] => {
  try {
    readFleets(text, 'f.yml');
  } catch (error) {
    if (error instanceof ConfigInvalid) return error.message.split('\n');
    throw error;
  }
  return [];
};

describe('is read as if it had been typed plainly', () => {
  const files = globSync(`${FOLDER}/*.yml`).filter((file) => !file.endsWith('/plain.yml'));

  it.each(files)('%s', (file) => {
    expect(readFleetsFile(file)).toEqual(readFleetsFile(`${FOLDER}/plain.yml`));
  });
});

describe('a canary', () => {
  const canaryOf = (said: string): string | null | undefined =>
    readFleets(withLines(`member: { service: a.service, canary: ${said} }`), 'f.yml')[0]?.member.canary;

  it.each(['off', 'Off', 'no', 'No', 'NO', '"no"', 'none', 'false', 'False', 'disabled', '0'])(
    'is off when set to %s',
    (said) => expect(canaryOf(said)).toBeNull(),
  );

  it.each(['on', 'yes', 'true'])('uses the default map when set to %s', (said) => {
    expect(canaryOf(said)).toBe('quorate-canary');
  });

  it.each(['nobody', 'offers', 'quorate-canary'])('is the map %s', (said) => {
    expect(canaryOf(said)).toBe(said);
  });
});

describe('values that YAML would misinterpret', () => {
  it.each<[string, string, object]>([
    ['a number in quotes', 'member: { service: a.service, port: "5702" }', { member: { port: 5702 } }],
    ['any character in a comment', 'group: api-servers # “a”\u00a0– b\u200b', { group: 'api-servers' }],
    ['a yes', 'application: { port: 8443, path: /health, https: yes }', { application: { https: true } }],
    ['a no', 'application: { port: 8443, path: /health, https: "No" }', { application: { https: false } }],
    ['a block that is all comments', 'application:\n      # port: 8080', { application: null }],
  ])('%s', (_, line, fleet) => {
    expect(readFleets(withLines(line), 'f.yml')).toMatchObject([fleet]);
  });

  it('a top-level block that the fleets inherit', () => {
    const shared = 'x-base: &base\n  profile: careful\n  policy: { fleetKillsMax: 1 }\n';
    const [fleet] = readFleets(`${shared}${withLines('<<: *base')}`, 'f.yml');

    expect(fleet?.policy).toMatchObject({ fleetKillsMax: 1, silenceToleranceMs: 30_000 });
  });

  it('a fleet without settings is not dropped', () => {
    expect(problemsOf(`${withLines()}  web:\n`)).toEqual([
      expect.stringMatching(/^f.yml:6: fleets.web: found nothing; allowed: a block with the fields /),
    ]);
  });
});

describe('names that look like numbers', () => {
  it('are read as they are written', () => {
    const [fleet] = readFleets(
      withLines('group: 2024', 'member: { service: a.service, cluster: 1.10, canary: 007 }'),
      'f.yml',
    );

    expect(fleet).toMatchObject({ group: '2024', member: { cluster: '1.10', canary: '007' } });
  });

  it('are read as written when another fleet inherits them', () => {
    const two = '  web:\n    <<: *api\n    group: 1e3\n';
    const text = withLines('member: { service: a.service, cluster: 1.10 }').replace('api:', 'api: &api');

    const fleets = readFleets(`${text}${two}`, 'f.yml');

    expect(fleets.map(({ group, member }) => [group, member.cluster])).toEqual([
      ['api-servers', '1.10'],
      ['1e3', '1.10'],
    ]);
  });
});

describe('is refused in one line', () => {
  const NO_VARIABLE = 'allowed: the value itself, because no variable is replaced here';
  const ONE_A_LINE = 'allowed: one field a line, as in name: value, as far in as the fields beside it';

  it.each<[string, string]>([
    // biome-ignore lint/suspicious/noTemplateCurlyInString: as people write it
    ['group: ${ASG_NAME}', 'f.yml:3: fleets.api.group: found "${ASG_NAME}"; '],
    ['group: $ASG_NAME', 'f.yml:3: fleets.api.group: found "$ASG_NAME"; '],
    ['group: "%ASG_NAME%"', 'f.yml:3: fleets.api.group: found "%ASG_NAME%"; '],
    ['group: "{{ asg_name }}"', 'f.yml:3: fleets.api.group: found "{{ asg_name }}"; '],
    ['group: {{ asg_name }}', 'f.yml:3: fleets.api.group: found "{{ asg_name }}"; '],
    // biome-ignore lint/suspicious/noTemplateCurlyInString: as people write it
    ['mode: ${MODE}', 'f.yml:3: fleets.api.mode: found "${MODE}"; '],
    // biome-ignore lint/suspicious/noTemplateCurlyInString: as people write it
    ['member: { service: ${UNIT}, cluster: a }', 'f.yml:3: found "${UNIT}"; '],
  ])('a variable: %s', (line, problem) => {
    expect(problemsOf(withLines(line))).toEqual([`${problem}${NO_VARIABLE}`]);
  });

  it('a comment may name one', () => {
    // biome-ignore lint/suspicious/noTemplateCurlyInString: as people write it
    expect(problemsOf(withLines('mode: act # was ${MODE}'))).toEqual([]);
    expect(problemsOf(withLines('member: { service: a.service, canary: a.Order }'))).toEqual([]);
  });

  it.each<[string, string, string]>([
    [
      'a tab',
      withLines('mode: act', 'profile: eager').replace('    mode', '\tmode'),
      'f.yml:3: found "mode: act"; allowed: blanks before a field, not tabs',
    ],
    ['a field without a blank after its colon', withLines('mode:act'), `f.yml:3: found "mode:act"; ${ONE_A_LINE}`],
    ['a field with an equals sign', withLines('profile = eager'), `f.yml:3: found "profile = eager"; ${ONE_A_LINE}`],
    [
      'fields that are not below each other',
      withLines('mode: act\n      profile: eager'),
      `f.yml:3: found "mode: act"; ${ONE_A_LINE}`,
    ],
    [
      'a field without a blank in { }',
      withLines('member: {service:a.service}'),
      'f.yml:3: found "service:a.service"; allowed: a blank after the colon',
    ],
    [
      'a list on the line of its field',
      withLines('networks: - 10.77.0.0/16'),
      'f.yml:3: found "networks: - 10.77.0.0/16"; allowed: a list as in [one, another]',
    ],
    [
      'quotes that are not closed',
      withLines('group: "api-servers'),
      'f.yml:3: found "group: \\"api-servers"; allowed: quotes that are closed on their line',
    ],
    [
      'quotes in quotes',
      withLines(`group: '"api-servers"'`),
      'f.yml:3: fleets.api.group: found "\\"api-servers\\""; allowed: quotes once, or none',
    ],
    [
      'a comma after a name',
      withLines('group: api-servers,'),
      'f.yml:3: fleets.api.group: found "api-servers,"; allowed: the same without the sign at its end',
    ],
    [
      'a comma after a block',
      withLines('member: { service: a.service },'),
      'f.yml:3: found "member: { service: a.service },"; allowed: the same without the comma at its end',
    ],
    [
      'a placeholder',
      withLines('group: <your group>'),
      'f.yml:3: fleets.api.group: found "<your group>"; allowed: the value itself in place of this',
    ],
    [
      'a function of CloudFormation',
      withLines('group: !Ref ApiGroup'),
      `f.yml:3: found "group: !Ref ApiGroup"; ${NO_VARIABLE}`,
    ],
    [
      'a letter of another alphabet',
      withLines('group: аpi-servers'),
      'f.yml:3: fleets.api.group: found "аpi-servers" with "а" (U+0430); allowed: the name of an Auto Scaling group',
    ],
    [
      'two versions that git could not merge',
      withLines('mode: act').replace('    mode: act', '<<<<<<< HEAD\n    mode: act\n=======\n>>>>>>> b'),
      'f.yml:3: found "<<<<<<< HEAD"; allowed: one of the two versions between which git could not choose',
    ],
    [
      'a fleet without the line fleets:',
      withLines().replace('fleets:\n', '').replaceAll(/^ {2}/gm, ''),
      'f.yml:1: api: found a fleet; allowed: below a line fleets:, further in',
    ],
    [
      'a document of a word processor',
      String.raw`{\rtf1\ansi fleets: }`,
      'f.yml:1: found no plain text; allowed: a text file with YAML',
    ],
    [
      'a block that is not closed',
      withLines('member: { service: a.service'),
      'f.yml:4: Flow map in block collection must be sufficiently indented and end with a }',
    ],
    [
      'a second document',
      `${withLines()}---\n${withLines()}`,
      'f.yml:6: found a second document after ---; allowed: one',
    ],
    [
      'an alias of nothing',
      withLines('<<: *base'),
      'f.yml:3: found *base; allowed: what ends above it and is marked &base',
    ],
    [
      'an alias of what is around it',
      withLines('policy: &a { b: *a }'),
      'f.yml:3: found *a; allowed: what ends above it and is marked &a',
    ],
    [
      'a name where a block is taken over',
      withLines('<<: base'),
      'f.yml:3: <<: found no block; allowed: an alias of one such as *base, or a list of them',
    ],
  ])('%s', (_, text, problem) => {
    expect(problemsOf(text)).toEqual([problem]);
  });

  it('a mistake in an inherited block, at the first fleet', () => {
    const text = `${withLines('mode: acts').replace('api:', 'api: &api')}  web:
    <<: *api
    group: web
  shop: { <<: *api, group: shop }
`;

    expect(problemsOf(text)).toEqual([
      'f.yml:3: fleets.api.mode: found "acts"; allowed: shadow, act (did you mean act?)',
    ]);
  });

  it('a resource in another region or account than the others of its fleet', () => {
    const listener = (place: string): string =>
      `arn:aws:elasticloadbalancing:${place}:listener/app/web/50dc6c495c0c9188/0467ef3c8400ae65`;
    const textOf = (key: string): string =>
      withLines(
        'member: { service: a.service, cluster: blue }',
        'application: { port: 8080, path: /health }',
        'standby: { group: green, cluster: green }',
        `routing: { listener: "${listener('eu-central-1:123456789012')}" }`,
        `sessions: { maps: [a], vault: { bucket: b-1, key: "arn:aws:kms:${key}:key/1a2b" } }`,
      );
    const problemOf = (place: string): string =>
      `f.yml:7: fleets.api.sessions.vault.key: found ${place}; allowed: region eu-central-1 of account 123456789012, as in routing.listener`;

    expect(problemsOf(textOf('eu-central-1:123456789012'))).toEqual([]);
    expect(problemsOf(textOf('eu-west-1:123456789012'))).toEqual([
      problemOf('region eu-west-1 of account 123456789012'),
    ]);
    expect(problemsOf(textOf('eu-central-1:210987654321'))).toEqual([
      problemOf('region eu-central-1 of account 210987654321'),
    ]);
    const sound = textOf('eu-central-1:123456789012');
    expect(problemsOf(`${sound}\ndeploy: { region: us-east-1, account: "123456789012" }\n`)).toEqual([
      'f.yml:6: fleets.api.routing.listener: found region eu-central-1; allowed: us-east-1, as in deploy.region',
      'f.yml:7: fleets.api.sessions.vault.key: found region eu-central-1; allowed: us-east-1, as in deploy.region',
    ]);
  });
});

describe('a character that YAML would take for part of a name', () => {
  const QUOTES = `allowed: straight quotes (" or '), or none`;

  it.each([
    ['group: “api-servers”', `f.yml:3: found a typographic quote in column 12; ${QUOTES}`],
    ['member: { service: a.service, cluster: ‘api’ }', `f.yml:3: found a typographic quote in column 44; ${QUOTES}`],
    [
      'networks:\n      – 10.77.0.0/16',
      'f.yml:4: found a dash or bullet in column 7; allowed: a hyphen (-) before each list item',
    ],
    [
      'group: api\u00a0# ours',
      'f.yml:3: found a no-break or other special space in column 15; allowed: ordinary spaces',
    ],
    [
      'group: api\u200b',
      'f.yml:3: found an invisible character in column 15; allowed: the line without it: type it again',
    ],
  ])('is refused with its place and the remedy: %j', (line, problem) => {
    expect(problemsOf(withLines(line))).toEqual([problem]);
  });

  it.each([
    'deploy:\n  region: eu-west-1\n\u00a0\u00a0stage: staging\n',
    'deploy:\n  stage:\u00a0staging\n',
    'deploy:\n  sta\u200bge: staging\n',
    'deploy:\n  stage: “staging”\n',
    'deploy:\n  stage: sta\u2028ging\n',
  ])('never leads to the default stage: %j', (deploy) => {
    expect(() => readDeploymentSelector(newFile(`${deploy}${withLines()}`))).toThrow(/:\d: found .* in column /);
  });

  it('does not prevent a pause if the deployment is clear', () => {
    const file = newFile(`deploy:\n  stage: staging\n  email: [“a@example.com”]\n${withLines('group: “api”')}`);

    expect(readDeploymentSelector(file)).toEqual({ stage: 'staging' });
  });
});

describe('a file that is not YAML in UTF-8', () => {
  const NOT_UTF_8 = ': has NUL bytes, as UTF-16 and binary files do: save it as UTF-8';

  it.each([
    ['utf-16-little.yml', NOT_UTF_8],
    ['utf-16-big-without-mark.yml', NOT_UTF_8],
    ['markdown-fence.yml', ':2: found "```yml"; allowed: YAML without the code fence: delete this line'],
    ['web-page-spaces.yml', ':4: found a no-break or other special space in column 11; allowed: ordinary spaces'],
  ])('is refused with the remedy: %s', (name, problem) => {
    expect(() => readFleetsFile(`${FOLDER}/refused/${name}`)).toThrow(`${name}${problem}`);
  });

  it('is refused if only its end is UTF-16, as after >> in Windows PowerShell', () => {
    const file = newFile(withLines());
    appendFileSync(file, 'deploy: { stage: staging }\r\n', 'utf16le');

    expect(() => readDeploymentSelector(file)).toThrow(NOT_UTF_8);
  });

  it('is refused at a value in Latin-1', () => {
    const file = newFile('');
    appendFileSync(file, withLines('member: { service: a.service, cluster: zürich }'), 'latin1');

    expect(() => readFleetsFile(file)).toThrow(
      ':3: found a character in another encoding in column 45; allowed: UTF-8: save the file as UTF-8',
    );
  });
});

it.each(['stag', 'stages', 'stgae'])('does not take deploy.%s for a misspelt tags', (name) => {
  const file = newFile(`deploy: { region: eu-west-1, ${name}: staging }\n${withLines()}`);

  expect(() => readDeploymentSelector(file)).toThrow('(did you mean stage?)');
});

describe('a pasted blob', () => {
  const BLOB = 'k'.repeat(900_000);
  const HALF = BLOB.slice(450_000);

  it.each([
    ['an unknown field', `${withLines()}? ${BLOB}\n: 1\n`, /^f.yml:6: k+\.{3}: unknown field; allowed here: /],
    ['the name of a fleet', `${withLines()}  ? ${BLOB}\n  : {}\n`, /^f.yml:6: fleets\.k+\.{3}: found /],
    ['a repeated field', `? ${HALF}\n: 1\n? ${HALF}\n: 1\n`, /^f.yml:3: k+\.{3} stands here for the second time/],
    ['an option', withLines(`mode: ${BLOB}`), /^f.yml:3: fleets.api.mode: found "k+\.{3}; allowed: shadow, act$/],
    ['an alias', withLines(`mode: *${BLOB}`), /^f.yml:3: found \*k+\.{3} allowed: what ends above it/],
    ['a network', withLines(`networks: [${BLOB}]`), /^f.yml:3: fleets.api.networks.0: .* must be an IPv4 block/],
    ['an unclosed variable', `${withLines()}${'${'.repeat(50_000)}\n`, /^f.yml:6: /],
  ])('is refused briefly as %s', (_, text, problem) => {
    const before = process.cpuUsage();

    const problems = problemsOf(text);

    expect(process.cpuUsage(before).user / 1000).toBeLessThan(2_000);
    expect(problems.join('\n').length).toBeLessThan(2_000);
    expect(problems[0]).toMatch(problem);
  });

  it('needs no more than a heap of 256 MB', () => {
    const file = newFile(`${withLines()}? ${BLOB}\n: 1\n`);
    const script = `import('./src/config/read-fleets.ts').then((it) => it.readFleetsFile(process.argv[1]))`;

    const { status, stderr } = spawnSync(process.execPath, ['--max-old-space-size=256', '-e', script, file]);

    expect([status, stderr.toString()]).toEqual([1, expect.stringContaining('unknown field')]);
  });
});
