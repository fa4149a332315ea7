import { expect, it } from 'vitest';
import { startFunctions } from '../../support/cli/functions.ts';
import { useTranscript } from '../../support/cli/transcript.ts';

const { quorate, transcript } = useTranscript();

const DONE = {
  ok: true,
  answer: 'done',
  requestId: 'r-1',
  message: 'a test message is on its way',
};

it('requests a test message from the deployed function, which sends the real ones', async () => {
  const asked = await startFunctions(() => ({ returns: DONE }));

  const { exit } = await quorate('notify', '--test');

  expect(exit).toBe(0);
  await expect(transcript()).toMatchFileSnapshot('golden/notify/test.txt');
  expect(asked).toMatchObject([{ functionName: 'quorate-prod-command', event: { kind: 'notify', fleet: 'api' } }]);
});

it('reports when nobody was notified, also in JSON', async () => {
  const refused = { ok: false, why: 'unknown', message: 'nobody was told: access denied' };
  await startFunctions(() => ({ returns: refused }));

  const { exit, out } = await quorate('notify', '--test', '--json');

  expect([exit, JSON.parse(out)]).toEqual([3, refused]);
});

it('notifies nobody without --test, and reports that', async () => {
  await startFunctions(() => ({ returns: DONE }));

  const { exit, error } = await quorate('notify');

  expect([exit, error]).toEqual([
    2,
    'nobody was told: incidents are notified automatically; use --test to send a test',
  ]);
});
