/** Parses a host's answer to a query. infra/host/ask-host.sh defines the words. */
import type { HostReport, ProcessEnd } from '../model/stored/host-record.ts';

const SERVICE_STATES: readonly string[] = ['running', 'starting', 'failed', 'inactive'];

export interface HostAnswer extends Omit<HostReport, 'askedAtMs'> {
  /** How often the owner has restarted the member by itself since the last requested start. Absent: it does not count that. */
  readonly restartCount?: number;
  readonly lastExit?: ProcessEnd;
}

/** @returns `null` if the answer does not give the state of the service */
export const parseHostAnswer = (detail: string, nowMs: number): HostAnswer | null => {
  const [service = '', ...more] = detail.split(' ');
  if (!SERVICE_STATES.includes(service)) return null;
  const age = / age=(\d{1,9})\b/.exec(detail)?.[1];
  const restarts = / restarts=(\d{1,9})\b/.exec(detail)?.[1];
  const port = / port=(\d{1,5})\b/.exec(detail)?.[1];
  const [, how, code, endedAtMs] = / (?:(signal|status)=(\d{1,3})|success) ended=(\d{1,14})\b/.exec(detail) ?? [];
  return {
    service,
    startedAtMs: age === undefined ? null : nowMs - 1_000 * Number(age),
    ...(more.includes('stopping') && { isStopping: true }),
    ...(more.includes('own') && { isOwnStop: true }),
    ...(more.includes('unsure') && { isUnsure: true }),
    ...(more.includes('unstarted') && { isUnstarted: true }),
    ...(more.includes('exited') && { hasExited: true }),
    ...(restarts !== undefined && { restartCount: Number(restarts) }),
    ...(endedAtMs !== undefined && {
      lastExit: { atMs: Number(endedAtMs), ...(how !== undefined && { [how]: Number(code) }) },
    }),
    ...(port !== undefined && { port: Number(port) }),
  };
};
