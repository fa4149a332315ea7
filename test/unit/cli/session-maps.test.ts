/** How `init` chooses the session maps, with the maps of Apereo CAS, whose names say nothing about sessions. */
import { describe, expect, it } from 'vitest';
import { createDialogue } from '../../../src/cli/setup/init/dialogue.ts';
import { parseHostReport } from '../../../src/cli/setup/init/host.ts';
import { askSessionMaps } from '../../../src/cli/setup/init/session-maps.ts';

const REPORT = `map=40 ticketGrantingTicketsCache
map=1 quorate-canary
map=0 transientSessionTicketsCache
map=? __sql.catalog
map=? a, b
`;

/** @param typed the user's answer; `null`: there is no terminal */
const choose = async (typed: string | null) => {
  const shown: string[] = [];
  const dialogue = createDialogue(
    { aws: false },
    {
      out: () => {},
      error: (line) => void shown.push(line),
      colours: false,
      nowMs: () => 0,
      ask: typed === null ? null : async () => await Promise.resolve(typed),
      signal: new AbortController().signal,
    },
  );
  const choice = await askSessionMaps(dialogue, parseHostReport(REPORT).maps);
  return { ...choice, shown: shown.join('\n').split('\n'), notes: dialogue.notes };
};

describe('the session maps', () => {
  it('are listed with their sizes before the question', async () => {
    expect(await choose('ticketGrantingTicketsCache')).toEqual({
      maps: ['ticketGrantingTicketsCache'],
      discard: ['transientSessionTicketsCache', 'a, b'],
      shown: [
        "The cluster's maps:",
        '  "ticketGrantingTicketsCache" (40 entries)',
        '  "transientSessionTicketsCache" (0 entries)',
        '  "a, b" (size unknown)',
        'A failover discards the entries of those that you do not choose.',
      ],
      notes: [],
    });
  });

  it('are all copied if nobody can be asked, and a note lists them', async () => {
    expect(await choose(null)).toMatchObject({
      maps: ['ticketGrantingTicketsCache', 'transientSessionTicketsCache', 'a, b'],
      discard: [],
      notes: [expect.stringContaining('every map found: "ticketGrantingTicketsCache" (40 entries), ')],
    });
  });

  it('can be declined', async () => {
    expect((await choose('none')).maps).toEqual([]);
  });

  it('may include a map that was not found, with a note, and then none is discarded', async () => {
    expect(await choose('tickets')).toMatchObject({
      maps: ['tickets'],
      discard: [],
      notes: [expect.stringContaining('"tickets", which is not among the maps found')],
    });
  });
});
