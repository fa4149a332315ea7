/** The judge reads fields. These tests show that a text claims nothing that is not in a field. */
import { expect, it } from 'vitest';
import { describeDataClaim, describeUsers } from '../../../src/text/claims.ts';
import type { Briefing } from '../../../src/views/briefing/briefing.ts';
import { drawStory } from '../search/draw.ts';
import { scriptOf, wideStory } from '../search/stories.ts';
import { FAULTS } from '../stories/faults.ts';
import { drive } from '../world/drive.ts';

const played = await Promise.resolve().then(async () => {
  const all = [];
  all.push(await drive(wideStory('', { failover: 'tell' }, [FAULTS.hang(2), FAULTS.hang(3)]).script));
  for (let number = 0; number < 40; number += 1) all.push(await drive(scriptOf(drawStory(7, number))));
  return all;
});
const messages = played
  .flatMap((each) => each.messages)
  .map(({ subject, text, briefing }) => ({ text: `${subject}\n${text}`, briefing }));
const statuses = played.flatMap((each) => each.statuses.filter((_, at) => at % 3 === 0));
const texts = [...messages, ...statuses].map(({ text, briefing }) => ({
  text: text.replaceAll(/\n +/g, ' '),
  ...(briefing as Briefing),
}));

/** Each claim that the judge checks, and the field that must back it. */
const CLAIMS: readonly (readonly [string, RegExp, (briefing: Briefing, found: RegExpExecArray) => boolean])[] = [
  [
    'failing requests',
    /requests are failing|(?<!if |unless )requests\b[^.;:\n]{0,30}\b(wait or fail|which fail)|All requests fail/,
    ({ users }) => ['failing', 'bypassed'].includes(users.state),
  ],
  ['past failures', /checks failed/, ({ users }) => users.state === 'failed'],
  [
    'a silence',
    /(\S+) has not answered/,
    ({ users }, [, id]) => users.signs?.some(({ instanceIds }) => instanceIds[0] === id) === true,
  ],
  ['a loss', /sessions were lost/, ({ data }) => data?.state === 'lost' || data?.state === 'allLost'],
  [
    'the size of a loss',
    /about (\d+) % of the sessions were lost/,
    ({ data }, [, percent]) => data?.percent === Number(percent),
  ],
  ['no loss', /no session loss expected|no session was lost/, ({ data }) => data?.state === 'kept'],
  [
    'a countdown',
    /evicting (\S+) in (\d+) s/,
    ({ activity: { evicts } }, [, id, s]) => evicts?.instanceId === id && evicts?.inMs === 1_000 * Number(s),
  ],
  [
    'a forecast',
    /expected loss: about (\d+) %/,
    ({ activity, ifNobodyActs }, [words, percent]) =>
      activity.forecastPercent === Number(percent) || ifNobodyActs?.includes(words) === true,
  ],
  ['no step', /nothing to do/, ({ step }) => step === null],
];

it.each(CLAIMS)('a text that states %s has the field', (_, pattern, isBacked) => {
  const stating = texts.filter(({ text }) => pattern.test(text));

  expect(stating.length).toBeGreaterThan(0);
  expect(stating.filter((each) => !isBacked(each, pattern.exec(each.text)!)).map(({ text }) => text)).toEqual([]);
});

it('the lines about users and sessions are made of the fields alone', () => {
  const wrong = messages.filter(({ text, briefing }) => {
    const { users, data, problem } = briefing as Briefing;
    // A list of actions, such as the end of a quarantine, does not repeat the loss that was paged before.
    const statesLoss = data?.state === 'lost' && !('done' in (briefing as Briefing));
    const lines = [describeUsers(users), statesLoss ? describeDataClaim(data) : null];
    return problem !== null && lines.some((line) => line !== null && !text.includes(line.slice(0, 200)));
  });

  expect(wrong).toEqual([]);
});

it('a command stands alone on its line, and abort is only an option', () => {
  const lines = messages.flatMap(({ text }) => text.split('\n'));

  expect(lines.filter((line) => /.(npx --no-install quorate|aws autoscaling) |^(npx|aws) .*#/.test(line))).toEqual([]);
  expect(
    texts.filter(({ step, activity }) => step?.command.startsWith('abort') && activity.kind !== 'blocked'),
  ).toEqual([]);
});
