/**
 * A notification in the formats of the services that EventBridge posts it to. EventBridge can extract an object from an
 * event, but does not escape text that it inserts into a template, so a quotation mark would break the payload.
 */

interface NotificationFields {
  readonly moment: string;
  readonly severity: 'info' | 'warning' | 'critical';
  readonly incident: string;
  readonly subject: string;
  readonly text: string;
}

interface Posts {
  readonly chat: { readonly text: string };
  readonly page: {
    readonly event_action: 'trigger' | 'resolve';
    readonly dedup_key: string;
    readonly payload?: object;
    readonly links?: readonly { readonly href: string; readonly text: string }[];
  };
}

/** @param link the URL of the alert's section in the runbook */
export const postsOf = ({ moment, severity, incident, subject, text }: NotificationFields, link?: string): Posts => {
  const payload = { summary: subject, source: 'quorate', severity, custom_details: { text } };
  const links = link === undefined ? {} : { links: [{ href: link, text: 'Runbook' }] };
  return {
    chat: { text: `*${escapeForSlack(subject)}*\n${escapeForSlack(text)}` },
    page:
      moment === 'over'
        ? { event_action: 'resolve', dedup_key: incident }
        : { event_action: 'trigger', dedup_key: incident, payload, ...links },
  };
};

/** Escapes external text, because Slack interprets text in angle brackets as a control sequence. */
const escapeForSlack = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
