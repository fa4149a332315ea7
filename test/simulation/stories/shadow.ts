import type { TickReport } from '../../../src/controller/ports.ts';
import { processFault } from './faults.ts';
import { play } from './play.ts';

/** The reports of a story in which a member hangs for a minute in shadow mode: a notice, a page and a closing. */
export const shadowReports = async (): Promise<readonly TickReport[]> => {
  const hang = processFault({ kind: 'pause', lastsMs: 60_000 })(3);
  return (await play(3, { failover: 'tell', policy: { mode: 'shadow' } }, [hang])).reports;
};
