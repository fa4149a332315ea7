/** A recording with absurdly deep JSON is refused before any recursive code sees it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { newFile, quorate } from '../../support/cli/cli.ts';

const DEEP = `${'['.repeat(50_000)}${']'.repeat(50_000)}`;
const ACTION = `{"number":1,"atMs":0,"action":"kill","target":"i-1","fence":0,"because":"","result":"done","more":${DEEP}}`;

it.each([
  ['an action', `{"type":"scope","fromMs":0,"toMs":8e15,"actions":[${ACTION}]}`],
  ['the version', `{"type":"header","format":"quorate-recording","version":${DEEP}}`],
])('refuses a recording in which %s is nested absurdly deep', async (_, line) => {
  const file = newFile();
  writeFileSync(file, Buffer.concat([readFileSync('assets/demo/stuck-member.jsonl.gz'), gzipSync(`${line}\n`)]));
  const message = expect.stringContaining('nested more than 100 levels deep');
  const refused = { exit: 1, out: '', error: message };

  expect(await quorate('report', file, '--out', newFile())).toMatchObject(refused);
  expect(await quorate('replay', file)).toMatchObject(refused);
  const { exit, out } = await quorate('report', file, '--json');
  expect([exit, JSON.parse(out)]).toEqual([1, expect.objectContaining({ ok: false, message })]);
});
