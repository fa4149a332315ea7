/** Checks that the page in the guide is the one that Quorate sends. `WRITE=1` regenerates it. */
import { expect, it } from 'vitest';
import { FAULTS } from '../../simulation/stories/faults.ts';
import { play } from '../../simulation/stories/play.ts';
import { expectShown } from './shown.ts';

/** Replaces the short test IDs and addresses with ones of the length that AWS uses. */
const asOnAws = (text: string): string =>
  text.replaceAll(/\bi-([1-4])\b/g, 'i-0a1b2c3d4e5f6000$1').replaceAll(/\b10\.0\.0\.([1-4])\b/g, '10.77.$1.4');

it('a quorum loss sends the page that the guide shows', async () => {
  const { messages } = await play(1, { failover: 'tell', heartbeatMs: 60_000 }, [FAULTS.hang(2), FAULTS.hang(3)]);
  const pages = messages.filter(({ kind }) => kind === 'page').map(({ subject, text }) => `${subject}\n\n${text}`);

  expect(pages).toEqual([expect.stringContaining('needs you: quorum lost')]);
  expectShown('docs/lost-quorum.md', 'page', asOnAws(pages.join()));
});
