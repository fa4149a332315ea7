/**
 * A notification in the formats of the services that EventBridge posts it to. EventBridge can extract an object from an
 * event, but does not escape text that it inserts into a template, so a quotation mark would break the payload.
 * infra/stack/alarm-posts.cjs has the same formats for alarms.
 */

interface NotificationFields {
  readonly fleet: string;
  readonly atMs: number;
  readonly mode: string;
  readonly moment: string;
  readonly severity: 'info' | 'warning' | 'critical';
  readonly incident: string;
  /** The key by which a receiver tells a new alert from a repeated one. */
  readonly alert: string;
  readonly subject: string;
  readonly text: string;
}

/**
 * @param deployment its account, region and stage
 * @param link the URL of the alert's section in the runbook
 */
export const postsOf = (fields: NotificationFields, deployment: object | null, link?: string) => {
  const { atMs, ...message } = fields;
  const { moment, severity, alert, subject, text } = message;
  const payload = { summary: subject, source: 'quorate', severity, custom_details: { text } };
  const links = link === undefined ? {} : { links: [{ href: link, text: 'Runbook' }] };
  return {
    chat: { text: `*${escapeForSlack(subject)}*\n${escapeForSlack(text)}` },
    page:
      moment === 'over'
        ? { event_action: 'resolve' as const, dedup_key: alert }
        : { event_action: 'trigger' as const, dedup_key: alert, payload, ...links },
    webhook: {
      json: { source: 'quorate', time: new Date(atMs).toISOString(), ...message, alarm: null, deployment },
      teams: teamsCardOf(fields, link),
    },
  };
};

/** Escapes external text, because Slack interprets text in angle brackets as a control sequence. */
const escapeForSlack = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

const CARD_COLORS = { critical: 'Attention', warning: 'Warning', info: 'Default' } as const;

/** Uses `RichTextBlock`, because Teams renders a `TextBlock` as Markdown, which would alter names and commands. */
const teamsCardOf = ({ severity, subject, text }: NotificationFields, link?: string) => {
  const title = { text: subject, weight: 'Bolder', color: CARD_COLORS[severity] };
  const runs = [title, ...text.split('\n').map((line) => ({ text: line }))];
  const body = runs.map((run) => ({ type: 'RichTextBlock', inlines: [{ type: 'TextRun', ...run }] }));
  const actions = link === undefined ? {} : { actions: [{ type: 'Action.OpenUrl', title: 'Runbook', url: link }] };
  const content = { type: 'AdaptiveCard', version: '1.2', msteams: { width: 'Full' }, body, ...actions };
  return { type: 'message', attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }] };
};
