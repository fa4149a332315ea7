/** Turns the notifications that the region has recorded into entries of the drill's log. */
import * as v from 'valibot';
import type { Posted } from '../aws/eventbridge/webhooks.ts';
import type { Inboxes } from '../scenarios/notifications.ts';
import type { Entry } from './protocol.ts';

const PagerDutyEvent = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    event_action: v.string(),
    dedup_key: v.string(),
    payload: v.optional(
      v.object({ summary: v.string(), custom_details: v.optional(v.object({ text: v.optional(v.string()) })) }),
    ),
  }),
);

const entryOf = ({ url, body }: Posted, atMs: number): Entry => {
  const event = v.safeParse(PagerDutyEvent, body);
  if (!event.success) return { atMs, source: 'webhook', text: `${new URL(url).hostname}\n${body}` };
  const { event_action, dedup_key, payload } = event.output;
  const lines = [`${event_action} ${dedup_key}`, payload?.summary, payload?.custom_details?.text];
  return { atMs, source: 'page', text: lines.filter((line) => line !== undefined).join('\n') };
};

/** @returns a function that returns the notifications since its last call. A post has no time, and gets `nowMs`. */
export const readInbox = ({ region }: Inboxes): ((nowMs: number) => readonly Entry[]) => {
  let read = { mails: 0, posted: 0 };
  return (nowMs) => {
    const mails = region.mails.slice(read.mails);
    const posted = region.posted.slice(read.posted);
    read = { mails: region.mails.length, posted: region.posted.length };
    return [
      ...mails.map(({ atMs, subject, text }): Entry => ({ atMs, source: 'email', text: `${subject}\n${text}` })),
      ...posted.map((post) => entryOf(post, nowMs)),
    ];
  };
};
