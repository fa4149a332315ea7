/**
 * The one judge of what people are told, for lab scenarios and simulated stories alike. Its clocks start when requests fail, whatever
 * the controller has noticed. Never loosen a rule to pass a story: list the story in known-failures.ts, with its cause.
 */
import {
  ANNOUNCES_LOSS,
  DENIES_LOSS,
  SAYS_ACTING,
  SAYS_LOSS,
  SAYS_NOTHING_TO_DO,
  SAYS_REQUESTS_FAIL,
  WORSE_NEWS,
} from './phrases.ts';
import { SECOND_MS, Traffic } from './traffic.ts';
import type { Breach, Rule, SeenMessage, UserView } from './view.ts';

const NOTIFY = { share: 0.05, ofMs: 180_000 };
const PAGE = { share: 0.5, forMs: 60_000 };
const STATE_AFTER_MS = 30_000;
/** Requests count as failing now if some did this recently: the lab's users wait 2 s for a response. */
const NOW_MS = 2_000;
/** Failures after this long without any are a new outage. */
const OUTAGE_GAP_MS = 60_000;

interface Run extends UserView {
  readonly traffic: Traffic;
  /** Added to each deadline. */
  readonly slackMs: number;
}

type Finding = { readonly atMs: number; readonly detail: string } | undefined;

const flat = (text: string): string => text.replaceAll(/\s+/g, ' ');
const wordsOf = ({ subject, text }: SeenMessage): string => flat(`${subject}. ${text}`);

const lastClosingMs = ({ messages }: Run, atMs: number): number =>
  messages.findLast((each) => each.kind === 'closing' && each.atMs <= atMs)?.atMs ?? -Infinity;

/** The first second at which a message of one of these kinds was due, and the open incident had none. */
const firstUntold = (
  run: Run,
  kinds: readonly SeenMessage['kind'][],
  isDue: (atMs: number, closedAtMs: number) => boolean,
): number | undefined => {
  const endMs = run.traffic.seconds.at(-1) ?? 0;
  return run.traffic.seconds.find((atMs) => {
    const closedAtMs = lastClosingMs(run, atMs);
    const deadlineMs = atMs + run.slackMs;
    if (deadlineMs > endMs || !isDue(atMs, closedAtMs)) return false;
    return !run.messages.some(
      (each) => kinds.includes(each.kind) && each.atMs > closedAtMs && each.atMs <= deadlineMs,
    );
  });
};

const noMessage = (run: Run): Finding => {
  // Failures before a closing message belong to the incident that it closed.
  const atMs = firstUntold(
    run,
    ['notice', 'page'],
    (toMs, closedAtMs) => run.traffic.share(toMs - NOTIFY.ofMs, toMs, closedAtMs) > NOTIFY.share,
  );
  return atMs === undefined
    ? undefined
    : { atMs, detail: `over 5 % of the requests of 3 min failed; ${nextOf(run, atMs, 'message')}` };
};

const noPage = (run: Run): Finding => {
  const atMs = firstUntold(run, ['page'], (toMs) =>
    run.traffic.failedThroughout(PAGE.share, PAGE.forMs, toMs),
  );
  return atMs === undefined
    ? undefined
    : { atMs, detail: `over half of the requests failed for 60 s; ${nextOf(run, atMs, 'page')}` };
};

const nextOf = ({ messages }: Run, dueMs: number, what: 'message' | 'page'): string => {
  const next = messages.find(
    ({ atMs, kind }) => atMs > dueMs && (kind === 'page' || (kind === 'notice' && what !== 'page')),
  );
  return next === undefined
    ? `no ${what} followed`
    : `the ${what} came ${Math.ceil((next.atMs - dueMs) / SECOND_MS)} s late`;
};

const lossNotPaged = (run: Run): Finding => {
  const pages = run.messages.filter(
    (each) =>
      each.kind === 'page' && [SAYS_LOSS, ANNOUNCES_LOSS].some((says) => says.test(wordsOf(each))),
  );
  const atMs = run.lossesAtMs.find(
    (lostAtMs) => !pages.some((page) => page.atMs > lastClosingMs(run, lostAtMs)),
  );
  if (atMs === undefined) return undefined;
  const since = run.messages.filter((each) => each.atMs > lastClosingMs(run, atMs));
  const isTold = since.some((each) => SAYS_LOSS.test(wordsOf(each)));
  return {
    atMs,
    detail: isTold
      ? 'sessions were lost, and only a message that pages nobody says so'
      : 'sessions were lost, and no message says so',
  };
};

/** A message speaks for the time since the last closing message before it. */
const lossDenied = (run: Run): Finding => {
  const denial = run.messages.find(
    (message) =>
      DENIES_LOSS.test(wordsOf(message)) &&
      run.lossesAtMs.some(
        (atMs) => atMs <= message.atMs && atMs > lastClosingMs(run, message.atMs - 1),
      ),
  );
  return denial && { atMs: denial.atMs, detail: `"${denial.subject}" denies the loss` };
};

const hasBeenFailing = ({ traffic, slackMs }: Run, atMs: number): boolean => {
  const forMs = STATE_AFTER_MS + slackMs;
  return (
    traffic.share(atMs - NOW_MS, atMs) > 0 &&
    traffic.share(atMs - forMs, atMs) > NOTIFY.share &&
    traffic.failedThroughout(0, forMs, atMs)
  );
};

const outageNotStated = (run: Run): Finding => {
  const statuses = run.statuses.map(({ atMs, text }) => ({ atMs, words: flat(text) }));
  const isActing = (atMs: number): boolean =>
    SAYS_ACTING.test(statuses.findLast((each) => each.atMs <= atMs)?.words ?? '');
  const said = [
    ...statuses.map((each) => ({
      ...each,
      name: `status "${/\bnow (.*?) you /.exec(each.words)?.[1] ?? each.words.slice(0, 80)}"`,
    })),
    ...run.messages.map((each) => ({ ...each, words: wordsOf(each), name: `"${each.subject}"` })),
  ];
  const wrong = said
    .toSorted((a, b) => a.atMs - b.atMs)
    .find(
      ({ atMs, words }) =>
        hasBeenFailing(run, atMs) &&
        (SAYS_NOTHING_TO_DO.test(words) || !SAYS_REQUESTS_FAIL.test(words)) &&
        !isActing(atMs),
    );
  if (wrong === undefined) return undefined;
  const fault = SAYS_NOTHING_TO_DO.test(wrong.words)
    ? 'says "nothing to do"'
    : 'does not say that requests fail';
  return { atMs: wrong.atMs, detail: `${wrong.name} ${fault}` };
};

/** When the last outage that began by `atMs` did so; `undefined`: no request has failed since the last closing message. */
const outageAt = (run: Run, atMs: number): number | undefined => {
  const { traffic } = run;
  const isFailing = (endMs: number): boolean => traffic.share(endMs - SECOND_MS, endMs) > 0;
  const failing = traffic.seconds.filter((endMs) => endMs <= atMs && isFailing(endMs));
  if ((failing.at(-1) ?? -Infinity) <= lastClosingMs(run, atMs)) return undefined;
  return failing.findLast((endMs, at) => endMs - (failing[at - 1] ?? -Infinity) > OUTAGE_GAP_MS);
};

const repeatedPage = (run: Run): Finding => {
  const pages = run.messages
    .filter(({ kind }) => kind === 'page')
    .map((page) => ({
      ...page,
      outage: outageAt(run, page.atMs),
      isMostFailing: run.traffic.share(page.atMs - STATE_AFTER_MS, page.atMs) > PAGE.share,
      wasMostFailing: run.traffic.share(page.atMs - NOW_MS, page.atMs) > PAGE.share,
    }));
  for (const [at, page] of pages.entries()) {
    const earlier = pages.slice(0, at).filter(({ outage }) => outage === page.outage);
    if (page.outage === undefined || earlier.length === 0) continue;
    const isWorse =
      (page.isMostFailing && !earlier.some((each) => each.isMostFailing || each.wasMostFailing)) ||
      WORSE_NEWS.some(
        (news) => news.test(page.subject) && !earlier.some(({ subject }) => news.test(subject)),
      );
    if (!isWorse)
      return { atMs: page.atMs, detail: `"${page.subject}" follows "${earlier.at(-1)?.subject}"` };
  }
  return undefined;
};

const RULES: readonly (readonly [Rule, (run: Run) => Finding])[] = [
  ['no-message', noMessage],
  ['no-page', noPage],
  ['loss-not-paged', lossNotPaged],
  ['loss-denied', lossDenied],
  ['outage-not-stated', outageNotStated],
  ['repeated-page', repeatedPage],
];

/** @returns the first breach of each rule */
export const judgeUserView = (view: UserView): readonly Breach[] => {
  const run = { ...view, traffic: new Traffic(view.requests), slackMs: 2 * (view.rareTickMs ?? 0) };
  return RULES.flatMap(([rule, check]) => {
    const found = check(run);
    if (found === undefined) return [];
    const atS = Math.round((found.atMs - view.originMs) / SECOND_MS);
    return [{ rule, atS, detail: found.detail }];
  });
};
