/**
 * `quorate status`: shows the state as of the last tick. It reads only the state table, so it works while everything
 * else is down.
 */
import { byHand } from '../../aws/sdk/failure.ts';
import { describeTarget } from '../../config/target.ts';
import { StateUnreadable, StoreUnavailable } from '../../controller/errors.ts';
import { isLive } from '../../controller/lease.ts';
import { readRecord } from '../../doctor/record.ts';
import { advisoryOf } from '../../views/advisory.ts';
import { type Status, statusOf, withUnwatched } from '../../views/status.ts';
import { severityOf, statusReport, statusVerdict } from '../../views/status-report.ts';
import { type Verdict, worstOf } from '../../views/verdict.ts';
import { tellAnswer } from '../shared/answer.ts';
import { labelled } from '../shared/layout.ts';
import { commandLine, flagsOf, fleetNames, type GlobalOptions, type OpenStore, openStore } from '../shared/options.ts';
import { withProgress } from '../shared/progress.ts';
import { EXIT, type Exit, exitOf, type Terminal } from '../shared/terminal.ts';
import { readIncidents, scoreOf, type Told } from './incidents.ts';
import { overviewLines, statusLines, type Unreadable } from './status-lines.ts';

const DEADLINE_MS = 5_000;

export const status = async (options: GlobalOptions, terminal: Terminal): Promise<Exit> => {
  const names = await fleetNames(options);
  const [fleet = '', ...others] = names;
  return others.length === 0 ? await one(fleet, options, terminal) : await all(names, options, terminal);
};

const targetLines = ({ target }: GlobalOptions): readonly string[] =>
  target === null ? [] : labelled('deployment', describeTarget(target));

const one = async (fleet: string, options: GlobalOptions, terminal: Terminal): Promise<Exit> => {
  try {
    const [told] = await load([fleet], options, terminal, withScore);
    if (told === undefined || 'error' in told) throw new StateUnreadable(told?.error);
    if (terminal.isJson === true) tellAnswer({ ...reportOf(told), deployment: options.target }, terminal);
    else {
      const flags = flagsOf(fleet, options);
      tellAnswer(told, terminal, (shown) => [...statusLines(shown, flags, terminal), ...targetLines(options)]);
    }
    return exitOf(statusVerdict(told));
  } catch (error) {
    if (!(error instanceof StoreUnavailable || error instanceof StateUnreadable)) throw error;
    if (terminal.isJson !== true) throw error;
    const because = byHand(error.message);
    tellAnswer({ fleet, verdict: 'unknown', because }, terminal);
    return EXIT.unknown;
  }
};

const SCORED_MS = 30 * 86_400_000;

const withScore = async (told: Status, store: OpenStore['store']): Promise<Told> => {
  const { fleet, state, nowMs } = told;
  if (state?.summary?.mode !== 'shadow') return told;
  try {
    const incidents = await readIncidents(store, { fleet, state }, nowMs - SCORED_MS, nowMs);
    return { ...told, shadow: scoreOf(incidents, nowMs) };
  } catch (error) {
    if (!(error instanceof StoreUnavailable)) throw error;
    return { ...told, shadow: byHand(error.message) };
  }
};

/** The JSON report includes the advisory, so that paging integrations can show what an operator would read first. */
const reportOf = (told: Told) => ({
  ...statusReport(told),
  situation: advisoryOf(told),
  ...(typeof told.shadow === 'object' && { shadow: told.shadow }),
  ...(told.doctor !== undefined && { doctor: told.doctor }),
});

/** Prints one line per fleet, least healthy first. */
const all = async (names: readonly string[], options: GlobalOptions, terminal: Terminal): Promise<Exit> => {
  const told = await load(names, options, terminal);
  const fleets = told.toSorted((a, b) => rankOf(a) - rankOf(b));
  const verdict = worstOf(fleets.map(verdictOf));
  if (terminal.isJson === true) {
    const reports = fleets.map((each) =>
      'error' in each ? { fleet: each.fleet, verdict: 'unknown', because: each.error } : reportOf(each),
    );
    tellAnswer({ verdict, fleets: reports, deployment: options.target }, terminal);
  } else {
    tellAnswer(fleets, terminal, (shown) => [...overviewLines(shown, terminal), ...targetLines(options)]);
  }
  return exitOf(verdict);
};

/** An unreadable doctor result is omitted, because the status itself matters more. */
const withDoctor = async (told: Told, store: OpenStore['store']): Promise<Told> => {
  try {
    const record = await readRecord(store, told.fleet);
    return record === null ? told : { ...told, doctor: record.report };
  } catch (error) {
    if (error instanceof StoreUnavailable) return told;
    throw error;
  }
};

const verdictOf = (told: Status | Unreadable): Verdict => ('error' in told ? 'unknown' : statusVerdict(told));

const rankOf = (told: Status | Unreadable): number => severityOf('error' in told ? null : told);

/**
 * The state table outlives its stack, and would otherwise keep describing a controller that no longer exists.
 * @throws StoreUnavailable
 */
const assertDeployed = async (fleets: readonly (Status | Unreadable)[], options: GlobalOptions): Promise<void> => {
  const stack = `quorate-${options.stage}`;
  const isRunning = fleets.some((each) => 'lease' in each && isLive(each.lease, each.nowMs));
  if (isRunning || options.store !== `dynamodb:${stack}-state`) return;
  const { readFunctionState } = await import('../../aws/lambda/concurrency.ts');
  if ((await readFunctionState(`${stack}-schedule`)) !== 'absent') return;
  throw new StoreUnavailable(
    `the stack ${stack} is gone, so no fleet is monitored. Only its state table is left: before you deploy again, run ${commandLine('remove --state', options)}`,
  );
};

/** @throws StoreUnavailable */
const load = async (
  names: readonly string[],
  options: GlobalOptions,
  terminal: Terminal,
  complete: (told: Status, store: OpenStore['store']) => Promise<Told> | Told = (told) => told,
): Promise<readonly (Told | Unreadable)[]> => {
  const { store, close } = await openStore(options.store, false);
  try {
    const signal = AbortSignal.timeout(DEADLINE_MS);
    const rows = Promise.all(
      names.map(async (fleet) => {
        try {
          const told = statusOf(fleet, await store.load(fleet, signal), terminal.nowMs());
          return await withDoctor(await complete(await withUnwatched(told, store), store), store);
        } catch (error) {
          if (!(error instanceof StateUnreadable)) throw error;
          return { fleet, error: error.message };
        }
      }),
    );
    const loaded = await withProgress(options.store, rows, terminal);
    await assertDeployed(loaded, options);
    return loaded;
  } finally {
    close();
  }
};
