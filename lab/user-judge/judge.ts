/**
 * Checks Quorate's notifications and status output against what users experienced, for both lab scenarios and simulated
 * stories. Deadlines start when requests fail, whether or not the controller has noticed; the one exception is
 * `Requests.unreported`. Never loosen a rule to pass a story: list the story in known-failures.ts, with its cause.
 */
import { FALSE_ALARM_CHECKS } from './false-alarm.ts';
import {
  ANNOUNCES_LOSS,
  DENIES_LOSS,
  SAYS_ACTING,
  SAYS_LOSS,
  SAYS_NOTHING_TO_DO,
  SAYS_REQUESTS_FAIL,
  WORSE_NEWS,
} from './phrases.ts';
import { type Finding, flat, type Run, runOf } from './run.ts';
import { SECOND_MS } from './traffic.ts';
import type { Breach, Rule, SeenMessage, UserView } from './view.ts';

const NOTIFY = { share: 0.05, ofMs: 180_000 };
const PAGE = { share: 0.5, forMs: 60_000 };
const STATE_AFTER_MS = 30_000;
/**
 * Requests count as currently failing if any failed within this window, which equals the request timeout of the lab's
 * users.
 */
const NOW_MS = 2_000;
/** Failures after this long without any are a new outage. */
const OUTAGE_GAP_MS = 60_000;

const wordsOf = ({ subject, text }: SeenMessage): string => flat(`${subject}. ${text}`);

const lastClosingMs = ({ messages }: Run, atMs: number): number =>
  messages.findLast((each) => each.kind === 'closing' && each.atMs <= atMs)?.atMs ?? -Infinity;

/** The seconds at which a message of one of these kinds was due, and the open incident had none. */
const missedMessages = (
  run: Run,
  kinds: readonly SeenMessage['kind'][],
  isDue: (atMs: number, closedAtMs: number) => boolean,
): readonly number[] => {
  const endMs = run.traffic.seconds.at(-1) ?? 0;
  return run.traffic.seconds.filter((atMs) => {
    const closedAtMs = lastClosingMs(run, atMs);
    const deadlineMs = atMs + run.slackMs;
    if (deadlineMs > endMs || !isDue(atMs, closedAtMs)) return false;
    return !run.messages.some((each) => kinds.includes(each.kind) && each.atMs > closedAtMs && each.atMs <= deadlineMs);
  });
};

/**
 * Finds the times at which a notification was due and missing. Failures before a closing message are ignored, because
 * they belong to the closed incident.
 */
const noMessage = (run: Run): readonly Finding[] =>
  missedMessages(
    run,
    ['notice', 'page'],
    (toMs, closedAtMs) => run.evident.share(toMs - NOTIFY.ofMs, toMs, closedAtMs) > NOTIFY.share,
  ).map((atMs) => ({
    atMs,
    detail: `over 5 % of the requests of 3 min failed; ${nextOf(run, atMs, 'message')}`,
  }));

/**
 * Finds the times at which a page was due and missing. A page is due when over half of the requests in 60 s failed,
 * including some in the first and last second. So a brief recovery does not reset the deadline, and a shorter outage
 * needs no page.
 */
const noPage = (run: Run): readonly Finding[] =>
  missedMessages(run, ['page'], (toMs) => {
    const { evident: traffic } = run;
    const fromMs = toMs - PAGE.forMs;
    return (
      traffic.share(fromMs, toMs) > PAGE.share &&
      traffic.share(fromMs, fromMs + SECOND_MS) > 0 &&
      traffic.share(toMs - SECOND_MS, toMs) > 0
    );
  }).map((atMs) => ({
    atMs,
    detail: `over half of the requests failed for 60 s; ${nextOf(run, atMs, 'page')}`,
  }));

const nextOf = ({ messages }: Run, dueMs: number, what: 'message' | 'page'): string => {
  const next = messages.find(
    ({ atMs, kind }) => atMs > dueMs && (kind === 'page' || (kind === 'notice' && what !== 'page')),
  );
  return next === undefined
    ? `no ${what} followed`
    : `the ${what} came ${Math.ceil((next.atMs - dueMs) / SECOND_MS)} s late`;
};

const lossNotPaged = (run: Run): readonly Finding[] => {
  const pages = run.messages.filter(
    (each) => each.kind === 'page' && [SAYS_LOSS, ANNOUNCES_LOSS].some((says) => says.test(wordsOf(each))),
  );
  return run.lossesAtMs
    .filter((atMs) => !pages.some((page) => page.atMs > lastClosingMs(run, atMs)))
    .map((atMs) => {
      const since = run.messages.filter((each) => each.atMs > lastClosingMs(run, atMs));
      const isTold = since.some((each) => SAYS_LOSS.test(wordsOf(each)));
      const told = isTold ? 'only a message that pages nobody says so' : 'no message says so';
      return { atMs, detail: `sessions were lost, and ${told}` };
    });
};

/** Finds messages that deny session loss although sessions were lost since the previous closing message. */
const lossDenied = (run: Run): readonly Finding[] =>
  run.messages
    .filter(
      (message) =>
        DENIES_LOSS.test(wordsOf(message)) &&
        run.lossesAtMs.some((atMs) => atMs <= message.atMs && atMs > lastClosingMs(run, message.atMs - 1)),
    )
    .map(({ atMs, subject }) => ({ atMs, detail: `"${subject}" denies the loss` }));

const hasBeenFailing = ({ evident: traffic, slackMs }: Run, atMs: number): boolean =>
  traffic.share(atMs - NOW_MS, atMs) > 0 && traffic.failedThroughout(STATE_AFTER_MS + slackMs, atMs);

const outageNotStated = (run: Run): readonly Finding[] => {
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
  return said
    .toSorted((a, b) => a.atMs - b.atMs)
    .filter(
      ({ atMs, words }) =>
        hasBeenFailing(run, atMs) &&
        (SAYS_NOTHING_TO_DO.test(words) || !SAYS_REQUESTS_FAIL.test(words)) &&
        !isActing(atMs),
    )
    .map(({ atMs, words, name }) => ({
      atMs,
      detail: SAYS_NOTHING_TO_DO.test(words)
        ? `${name} says "nothing to do"`
        : `${name} does not say that requests fail`,
    }));
};

/**
 * The start of the last outage that began by `atMs`; `undefined`: no request has failed since the last closing message.
 */
const outageAt = (run: Run, atMs: number): number | undefined => {
  const { traffic } = run;
  const isFailing = (endMs: number): boolean => traffic.share(endMs - SECOND_MS, endMs) > 0;
  const failing = traffic.seconds.filter((endMs) => endMs <= atMs && isFailing(endMs));
  if ((failing.at(-1) ?? -Infinity) <= lastClosingMs(run, atMs)) return undefined;
  return failing.findLast((endMs, at) => endMs - (failing[at - 1] ?? -Infinity) > OUTAGE_GAP_MS);
};

/** Whether an incident was closed between the two times while requests succeeded, and a member failed only after that. */
const isNewFailure = (run: Run, earlierMs: number, atMs: number): boolean => {
  const closedAtMs = lastClosingMs(run, atMs);
  return (
    closedAtMs > earlierMs &&
    run.traffic.share(closedAtMs - NOW_MS, closedAtMs) === 0 &&
    (run.truth?.unhealthy ?? []).some(({ fromMs }) => fromMs > closedAtMs && fromMs <= atMs)
  );
};

const repeatedPage = (run: Run): readonly Finding[] => {
  const pages = run.messages
    .filter(({ kind }) => kind === 'page')
    .map((page) => ({
      ...page,
      outage: outageAt(run, page.atMs),
      isMostFailing: run.traffic.share(page.atMs - STATE_AFTER_MS, page.atMs) > PAGE.share,
      wasMostFailing: run.traffic.share(page.atMs - NOW_MS, page.atMs) > PAGE.share,
    }));
  return pages.flatMap((page, at) => {
    const earlier = pages
      .slice(0, at)
      .filter(({ outage, atMs }) => outage === page.outage && !isNewFailure(run, atMs, page.atMs));
    if (page.outage === undefined || earlier.length === 0) return [];
    const isWorse =
      (page.isMostFailing && !earlier.some((each) => each.isMostFailing || each.wasMostFailing)) ||
      WORSE_NEWS.some((news) => news.test(page.subject) && !earlier.some(({ subject }) => news.test(subject)));
    const detail = `"${page.subject}" follows "${earlier.at(-1)?.subject}"`;
    return isWorse ? [] : [{ atMs: page.atMs, detail }];
  });
};

const RULES: readonly (readonly [Rule, (run: Run) => readonly Finding[]])[] = [
  ['no-message', noMessage],
  ['no-page', noPage],
  ['loss-not-paged', lossNotPaged],
  ['loss-denied', lossDenied],
  ['outage-not-stated', outageNotStated],
  ['repeated-page', repeatedPage],
  ...FALSE_ALARM_CHECKS.map((check) => ['false-alarm', check] as const),
];

/** @returns the first breach that each check finds in each incident; a closing message ends an incident */
export const judgeUserView = (view: UserView): readonly Breach[] => {
  const run = runOf(view);
  return RULES.flatMap(([rule, check]) => {
    const byIncident = Map.groupBy(check(run), ({ atMs }) => lastClosingMs(run, atMs));
    return [...byIncident.values()]
      .flatMap((all) => all.slice(0, 1))
      .map(({ atMs, detail }) => ({
        rule,
        atS: Math.round((atMs - view.originMs) / SECOND_MS),
        detail,
      }));
  });
};
