/** Expands a shortened instance id. Only the CLI does that: the functions and AWS always get a whole id. */
import * as v from 'valibot';
import { type ApiRefusal, refusal } from '../../api/reply.ts';
import { askOnce, type BackendOptions } from './backend.ts';
import { chooseFleetName } from './options.ts';
import type { Terminal } from './terminal.ts';

/** A whole id has 17 digits. Fewer than six would too easily match a member that was not meant. */
export const isShortId = (text: string): boolean => /^(i-[\da-f]{6,16}|[\da-f]{6,17})$/.test(text);

/** An instance from before 2016 has a whole id of this form. */
const OLD_ID = /^i-[\da-f]{8}$/;

/**
 * @param where what the ids are the instances of, such as "fleet api"
 * @returns the only id that begins with the text, or ends with a text without `i-`.
 * A text that is no shortened id is returned as it is.
 */
export const expandId = (text: string, ids: readonly string[], where: string): string | ApiRefusal => {
  if (!isShortId(text) || ids.includes(text)) return text;
  const digits = text.replace('i-', '');
  const matches = ids.filter((id) => id.startsWith(`i-${digits}`) || id.endsWith(text));
  if (matches.length > 1) return refusal('wrong', `${text} matches several instances: ${matches.join(', ')}`);
  return matches[0] ?? (OLD_ID.test(text) ? text : refusal('refused', `${text} matches no instance of ${where}`));
};

const Instances = v.array(v.object({ instanceId: v.string() }));
const Members = v.object({ nodes: Instances, quarantines: v.optional(Instances, []) });

/** Looks among the members that `status` lists. A whole id needs no request. */
export const expandMemberId = async (
  text: string,
  options: BackendOptions,
  terminal: Terminal,
): Promise<string | ApiRefusal> => {
  if (!isShortId(text)) return text;
  const fleet = chooseFleetName(options);
  const reply = await askOnce({ kind: 'status', fleet }, Members, options, terminal);
  if (reply.ok)
    return expandId(
      text,
      [...new Set([...reply.report.nodes, ...reply.report.quarantines].map(({ instanceId }) => instanceId))],
      `fleet ${fleet}`,
    );
  return OLD_ID.test(text)
    ? text
    : refusal(reply.why, `${text} cannot be looked up, so give the whole id: ${reply.message}`);
};
