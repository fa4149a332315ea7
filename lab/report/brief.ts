/**
 * The short console output of `npm start`. It prints only turning points, so that the two compared runs fit on about
 * two screens. The HTML report shows every second.
 */
import type { Story } from './story.ts';

/** Requests count as healthy again after this many seconds without a failure, so that single good seconds print nothing. */
const CLEAN_SECONDS = 2;
/** While requests fail, one second in this many is printed. */
const FAILING_EVERY = 15;

export const brief = (story: Story): Story => {
  let hasFault = false;
  let failingSeconds = 0;
  let cleanSeconds = 0;
  let lastVerdict = '';
  return {
    ...story,
    fault: (name, instanceId) => {
      hasFault = true;
      story.fault(name, instanceId);
    },
    cast: (players) => story.cast(players, { isSilent: true }),
    users: (view) => {
      const isFailing = view.failedPerSecond > 0 || (hasFault && view.perSecond === 0);
      cleanSeconds = isFailing ? 0 : cleanSeconds + 1;
      if (isFailing && failingSeconds++ % FAILING_EVERY === 0) story.users(view);
      if (cleanSeconds !== CLEAN_SECONDS) return;
      failingSeconds = 0;
      story.users(view);
    },
    // A tick's summary starts with the cluster's health, followed by the first unhealthy member.
    sentence: (atMs, text) => {
      const [verdict = '', member] = text.split('; ');
      if (!hasFault || verdict === lastVerdict) return;
      lastVerdict = verdict;
      story.sentence(atMs, member === undefined ? verdict : `${verdict}; ${member}`);
    },
  };
};
