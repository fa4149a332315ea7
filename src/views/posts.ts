/**
 * A message as services take it that EventBridge posts it to. EventBridge can cut an object out of an event, but it escapes no text that it
 * puts into another: a quotation mark would break the whole.
 */

interface Told {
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
export const postsOf = ({ moment, severity, incident, subject, text }: Told, link?: string): Posts => {
  const payload = { summary: subject, source: 'quorate', severity, custom_details: { text } };
  const links = link === undefined ? {} : { links: [{ href: link, text: 'Runbook' }] };
  return {
    chat: { text: `*${plain(subject)}*\n${plain(text)}` },
    page:
      moment === 'over'
        ? { event_action: 'resolve', dedup_key: incident }
        : { event_action: 'trigger', dedup_key: incident, payload, ...links },
  };
};

/** Slack would take what others wrote between angle brackets for a command of its own. */
const plain = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
