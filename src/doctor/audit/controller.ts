/** Reads Quorate's own status for the audit: its functions and the fleet's state row. */

import { pausesInForce } from '../../api/pause-list.ts';
import { readConcurrency } from '../../aws/lambda/concurrency.ts';
import { isAbsent } from '../../aws/sdk/call.ts';
import type { Row } from '../../controller/ports.ts';
import { activeGroupState } from '../../core/model/state.ts';
import type { Silences } from '../../core/model/stored/restart.ts';
import { canaryCaveat } from '../../views/caveats.ts';
import { isStale, statusOf } from '../../views/status.ts';
import type { ControllerFacts, Sources } from './facts.ts';

const ABSENT: ControllerFacts = { isDeployed: false, idleFor: null, isMute: false, bootsS: [] };

/** @throws QuorateError */
export const readController = async (sources: Sources, signal: AbortSignal): Promise<ControllerFacts> => {
  const { fleet, store, nowMs } = sources;
  let row: Row;
  try {
    row = await store.load(fleet.name, signal);
  } catch (error) {
    if (isAbsent(error)) return ABSENT;
    throw error;
  }
  const told = statusOf(fleet.name, row, nowMs);
  const [pause] = pausesInForce(row.pause, nowMs);
  const off = await readSwitchedOff(sources, signal);
  const idle = [
    ...(pause === undefined ? [] : [`it is paused by ${pause.by}: ${pause.reason}`]),
    ...off.map((name) => `the function ${name} has a reserved concurrency of 0`),
    ...(isStale(told) ? ['no function has looked at the fleet for minutes'] : []),
  ];
  const silences = told.state?.silences;
  const side = told.state === null ? null : activeGroupState(told.state);
  return {
    isDeployed: true,
    ...(told.state?.summary !== undefined && { mode: told.state.summary.mode }),
    idleFor: idle[0] ?? null,
    isMute: side !== null && canaryCaveat(side) !== null,
    bootsS: (side?.boots ?? []).map((ms) => ms / 1000),
    ...(silences !== undefined && !isStale(told) && { silences: summaryOf(silences, nowMs) }),
  };
};

const summaryOf = ({ watchedSinceMs, longest }: Silences, nowMs: number) => ({
  longestMs: Math.max(0, ...longest.map(({ lastedMs }) => lastedMs)),
  quietMs: nowMs - Math.max(watchedSinceMs, ...longest.map(({ endedAtMs }) => endedAtMs)),
});

/** The audit's worst cases assume that these run. Doctor checks the whole stack. */
const FUNCTIONS = ['schedule', 'alarm', 'probe-a', 'probe-b'];

const readSwitchedOff = async ({ clients, stage }: Sources, signal: AbortSignal): Promise<readonly string[]> => {
  const asked = FUNCTIONS.map(async (part) => {
    const name = `quorate-${stage}-${part}`;
    try {
      return (await readConcurrency(clients.once.lambda, name, signal)) === 0 ? [name] : [];
    } catch (error) {
      // The fleet may be watched by a process instead.
      if (isAbsent(error)) return [];
      throw error;
    }
  });
  return (await Promise.all(asked)).flat();
};
