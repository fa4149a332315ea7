/**
 * Parses the JSON of `GET /hazelcast/rest/cluster`. The bodies of one cluster differ only in the entry that is marked as
 * local, and in the connection counts at their end. The rest is parsed once, because it takes 28 KB at 200 members.
 * At that size, `JSON.parse` on every body takes about four times the CPU.
 */
import * as v from 'valibot';
import { parseJson } from '../text/parse-json.ts';
import { rememberRecent } from './recent.ts';

const START = '{"members":';
const COUNTS = /^(?:,"\w+Count":(?:0|[1-9]\d*))*\}$/;
const LOCAL = '"localMember":true';
const REMOTE = '"localMember":false';

const Entry = v.object({ address: v.string(), uuid: v.string() });
const Entries = v.array(Entry);

/** The list of one cluster, while members join or leave. */
const TEXTS_REMEMBERED = 4;
const entriesIn = rememberRecent(
  TEXTS_REMEMBERED,
  (one: string, other) => one === other,
  (text) => {
    const entries = parseJson(text);
    return v.is(Entries, entries) ? entries : [];
  },
);

/** Returns the same `members` as `parseJson`, which reads any body that has another layout. */
export const parseMemberList = (body: string): unknown => {
  const end = body.lastIndexOf(']') + 1;
  const mark = body.indexOf(LOCAL);
  const own = parseJson(body.slice(body.lastIndexOf('{', mark), body.indexOf('}', mark) + 1));
  if (mark === -1 || !body.startsWith(START) || !COUNTS.test(body.slice(end)) || !v.is(Entry, own)) {
    return parseJson(body);
  }
  const entries = entriesIn(body.slice(START.length, mark) + REMOTE + body.slice(mark + LOCAL.length, end));
  const at = entries.findIndex(({ address, uuid }) => uuid === own.uuid && address === own.address);
  return at === -1 ? parseJson(body) : { members: entries.with(at, own) };
};
