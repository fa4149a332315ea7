/** Hides the past of a stage, because the checks of a single fault assume that nothing has happened before it. */
import type { Stage } from '../stage/stage.ts';

/** Returns the same stage, with only the API calls, host commands and departures from now on. */
export const fromNow = (stage: Stage): Stage => {
  const sinceMs = Date.now();
  const { journal, ssm } = stage.region;
  return {
    ...stage,
    truth: stage.truth.fromNow(),
    region: {
      ...stage.region,
      journal: { ...journal, find: (query) => journal.find(query).filter(({ atMs }) => atMs >= sinceMs) },
      ssm: { ...ssm, all: () => ssm.all().filter(({ requestedAtMs }) => requestedAtMs >= sinceMs) },
    },
  };
};
