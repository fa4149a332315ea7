/** Where commands are answered: by the deployed functions, or by this machine with `--local`. Both give the same replies. */
import * as v from 'valibot';
import { CommandReply, Refusal, refusal } from '../../api/reply.ts';
import { type Backend, deployed } from './deployed.ts';
import { local } from './local.ts';
import type { GlobalOptions } from './options.ts';
import { withProgress } from './progress.ts';
import type { Terminal } from './terminal.ts';

/** What a command line may say about it. */
export interface BackendOptions extends GlobalOptions {
  readonly local?: boolean;
}

export const openBackend = async (options: BackendOptions, terminal: Terminal): Promise<Backend> => {
  const isLocal = options.local === true;
  const { ask, order, close } = isLocal ? await local(options, terminal) : await deployed(options.stage);
  const asked = isLocal ? 'AWS and the members' : `the functions of stage ${options.stage}`;
  return {
    ask: async (query) => await withProgress(asked, ask(query), terminal),
    order: async (command, context) => await withProgress(asked, order(command, context), terminal),
    close,
  };
};

const NONSENSE = 'unexpected response: does the deployed version differ from this CLI?';

/** The report in a reply, or why there is none. A function of another version is not believed. */
export const reportIn = <T>(
  reply: unknown,
  schema: v.GenericSchema<unknown, T>,
): { readonly ok: true; readonly report: T } | Refusal => {
  const parsed = v.safeParse(v.union([Refusal, v.object({ ok: v.literal(true), report: schema })]), reply);
  return parsed.success ? parsed.output : refusal('unknown', NONSENSE);
};

export const commandReplyIn = (reply: unknown): CommandReply => {
  const parsed = v.safeParse(CommandReply, reply);
  return parsed.success ? parsed.output : refusal('unknown', NONSENSE);
};
