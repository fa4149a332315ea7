import { describe, expect, it } from 'vitest';
import { type Inboxes, mailed, notPaged, paged, resolved } from '../../scenarios/notifications.ts';

const post = (url: string, event_action: string, summary = '') => ({
  url,
  headers: {},
  body: JSON.stringify({ event_action, payload: { summary } }),
});
const pager = (action: string, summary?: string) => post('https://events.pagerduty.com/v2/enqueue', action, summary);
const inboxes = (region: Partial<Inboxes['region']>): Inboxes => ({
  region: { mails: [], posted: [], ...region },
});

describe('the checks of notifications', () => {
  it('want all facts in one page', () => {
    const sent = inboxes({
      posted: [pager('trigger', 'partition 7'), pager('trigger', 'quorum lost')],
    });
    expect(paged(sent, /partition/, /7/)).toEqual([]);
    expect(paged(sent, /partition/, /quorum/)).toEqual(['none of 2 pages says partition and quorum']);
    expect(notPaged(sent)).toHaveLength(1);
  });

  it('count neither a mail, a chat message nor a resolution as a page', () => {
    const sent = inboxes({
      mails: [{ subject: 'api: slow', text: 'quorate replace i-1', atMs: 0, moment: 'begun' }],
      posted: [post('https://hooks.slack.com/services/x', 'trigger', 'slow'), pager('resolve', 'slow')],
    });
    expect(paged(sent, /slow/)).toHaveLength(1);
    expect(notPaged(sent)).toEqual([]);
    expect(mailed(sent, /slow/, /replace i-1/)).toEqual([]);
    expect(mailed(sent, /replace i-2/)).toHaveLength(1);
  });

  it('call a page resolved only when no other page followed', () => {
    const closed = [pager('trigger'), pager('resolve')];
    expect(resolved(inboxes({ posted: closed }))).toEqual([]);
    expect(resolved(inboxes({ posted: [...closed, pager('trigger')] }))).toHaveLength(1);
    expect(resolved(inboxes({}))).toHaveLength(1);
  });
});
