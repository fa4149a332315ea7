/** Describes the processes that Quorate did not end. A host knows the signal, but not who sent it. */
import { DETECTION_DELAY_MS } from '../core/diagnosis/host-reports.ts';
import type { Affected, Incident, OutsideExit } from '../core/model/stored/history.ts';

/** These numbers are the same on x86 and ARM. */
const SIGNALS: Readonly<Record<number, string>> = {
  1: 'SIGHUP',
  2: 'SIGINT',
  3: 'SIGQUIT',
  4: 'SIGILL',
  6: 'SIGABRT',
  7: 'SIGBUS',
  9: 'SIGKILL',
  11: 'SIGSEGV',
  15: 'SIGTERM',
};

/** How the process ended, in parentheses after a space; empty if the host only knows that nobody requested it. */
export const describeEnding = ({ signal, status, mayBeRequested }: OutsideExit): string => {
  if (signal !== undefined) return ` (${SIGNALS[signal] ?? `signal ${signal}`})`;
  if (status !== undefined) return ` (exit code ${status})`;
  return mayBeRequested ? ' (possibly a requested restart)' : '';
};

/** A clause for `history` and reports, which add the time. */
export const describeExit = (exit: OutsideExit): string =>
  `process of ${exit.instanceId} ended${describeEnding(exit)}. Quorate did not end it`;

/** The exit that began a member's failure, or that came before its end. */
export const exitDuring = (
  incident: Incident | null,
  { instanceId, sinceMs, fate, fateAtMs }: Affected,
): OutsideExit | undefined =>
  incident?.exits?.find(
    (each) =>
      each.instanceId === instanceId &&
      each.atMs >= sinceMs - DETECTION_DELAY_MS &&
      (fate === 'sick' || each.atMs <= fateAtMs),
  );

export const describeFurtherExits = ({ hasMoreExits }: Incident): readonly string[] =>
  hasMoreExits ? ['More processes ended that Quorate did not end.'] : [];
