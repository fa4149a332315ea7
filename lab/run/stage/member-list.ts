/** Parses a member's response to `/hazelcast/rest/cluster`: JSON since 4.0, plain text before. Pure. */
import * as v from 'valibot';

const json = v.pipe(v.string(), v.parseJson(), v.object({ members: v.array(v.object({ address: v.string() })) }));

/** @returns the addresses listed, oldest first; `null` if the response is not a complete list. */
export const addressesIn = (answer: string): readonly string[] | null =>
  answer.trimStart().startsWith('{') ? fromJson(answer) : fromText(answer);

/** Extracts the host from a member address such as `[10.77.1.4]:5701`. */
const HOST = /\[([^\]]*)\]/;

const fromJson = (answer: string): readonly string[] | null => {
  const parsed = v.safeParse(json, answer);
  if (!parsed.success) return null;
  return parsed.output.members.map(({ address }) => HOST.exec(address)?.[1] ?? address);
};

/**
 * Parses the plain-text format: a header with the member count (`Cluster [2] {`), one line per member (`Member
 * [10.77.1.4]:5701`, followed by `this` for the responding member), and `}`. Hazelcast 3.x writes `Members` instead of
 * `Cluster`.
 */
const fromText = (answer: string): readonly string[] | null => {
  const count = /^\s*(?:Cluster|Members) \[(\d+)\] \{/.exec(answer)?.[1];
  const found = [...answer.matchAll(/^\s*Member \[([^\]]*)\]/gm)].map(([, host = '']) => host);
  return count !== undefined && found.length === Number(count) ? found : null;
};
