/**
 * `quorate status`: shows the state as of the last tick. It reads only the state table, so it works while everything
 * else is down.
 */

import { forManualRetry } from '../../aws/sdk/failure.ts';
import { DURATION_EXAMPLES, parseDuration } from '../../config/duration.ts';
import { describeTarget } from '../../config/target.ts';
import { loadBackupReading } from '../../controller/backup-reading.ts';
import { StateUnreadable, StoreUnavailable } from '../../controller/errors.ts';
import { isLive } from '../../controller/lease.ts';
import { readRecord } from '../../doctor/record.ts';
import { obstaclesOf } from '../../views/armed.ts';
import { statusBriefingOf } from '../../views/briefing/briefing.ts';
import { pending, readinessOf } from '../../views/readiness.ts';
import { type FleetStatus, statusOf, withMemoryCaveats } from '../../views/status.ts';
import { severityOf, statusReport, statusVerdict } from '../../views/status-report.ts';
import { type ReportVerdict, worstOf } from '../../views/verdict.ts';
import { printResult } from '../shared/answer.ts';
import { labelled, withVerdictInView, wrapped } from '../shared/layout.ts';
import { isWatcherId } from '../shared/local.ts';
import {
  chooseFleetName,
  commandLine,
  flagsOf,
  fleetNames,
  type GlobalOptions,
  type OpenStore,
  openStore,
  WrongUsage,
} from '../shared/options.ts';
import { withProgress } from '../shared/progress.ts';
import { EXIT, type Exit, exitOf, paint, type Session, type Terminal } from '../shared/terminal.ts';
import { type ReadinessReading, untilReady } from '../shared/until-ready.ts';
import { type DetailedStatus, readIncidents, SHADOW_SCORE_WINDOW_MS, shadowScoreOf } from './incidents.ts';
import { overviewLines, statusLines, type UnreadableFleet } from './status-lines.ts';

const DEADLINE_MS = 5_000;

interface StatusOptions extends GlobalOptions {
  readonly verbose?: boolean;
  /** A duration. */
  readonly wait?: string;
}

export const status = async (options: StatusOptions, terminal: Session): Promise<Exit> => {
  if (options.wait !== undefined) return await waitUntilSafe(options.wait, options, terminal);
  const names = await fleetNames(options);
  const [fleet = '', ...others] = names;
  return others.length === 0
    ? await printSingleFleet(fleet, options, terminal)
    : await printFleetOverview(names, options, terminal);
};

const targetLines = ({ target }: GlobalOptions): readonly string[] =>
  target === null ? [] : labelled('deployment', describeTarget(target));

const READINESS = {
  fine: ['green', 'Safe to take a member away'],
  unhealthy: ['red', 'Not safe to take a member away'],
  unknown: ['yellow', 'Cannot tell whether it is safe to take a member away'],
} as const;

/** `status --wait`. Only the first read must succeed: later failures count as unknown for as long as they last. */
const waitUntilSafe = async (duration: string, options: GlobalOptions, terminal: Session): Promise<Exit> => {
  const waitMs = parseDuration(duration);
  if (waitMs === null) throw new WrongUsage(`--wait is ${DURATION_EXAMPLES}, not ${duration}`);
  const names = await fleetNames(options);
  const fleet = (names.length === 1 ? names[0] : undefined) ?? chooseFleetName(options);
  const [first] = await load([fleet], options, terminal);
  if (first === undefined || 'error' in first) throw new StateUnreadable(first?.error);
  let info: FleetStatus = first;
  const { store, close } = await openStore(options.store, false);
  const read = async (): Promise<ReadinessReading> => {
    try {
      info = statusOf(fleet, await store.load(fleet, AbortSignal.timeout(DEADLINE_MS)), terminal.nowMs());
      return { lastTickMs: statusReport(info).lastTickMs, readiness: readinessOf(info, statusVerdict(info)) };
    } catch (error) {
      if (!(error instanceof StoreUnavailable || error instanceof StateUnreadable)) throw error;
      return { lastTickMs: null, readiness: pending('unknown', error.message) };
    }
  };
  const readiness = await untilReady(read, waitMs, terminal).finally(close);
  const [colour, verdict] = READINESS[readiness.verdict];
  printResult({ ...reportOf(info), readiness, deployment: options.target }, terminal, (shown) =>
    wrapped(`${paint(terminal, 'bold', fleet)}  ${paint(terminal, colour, verdict)}: ${shown.readiness.because}`),
  );
  return exitOf(readiness.verdict);
};

const printSingleFleet = async (fleet: string, options: StatusOptions, terminal: Terminal): Promise<Exit> => {
  try {
    const [info] = await load([fleet], options, terminal, withDetails);
    if (info === undefined || 'error' in info) throw new StateUnreadable(info?.error);
    if (terminal.isJson === true) printResult({ ...reportOf(info), deployment: options.target }, terminal);
    else {
      const flags = flagsOf(fleet, options);
      printResult(info, terminal, (shown) => {
        const lines = [...statusLines(shown, flags, terminal, options.verbose), ...targetLines(options)];
        // The first paragraph is all that a paged operator needs.
        return withVerdictInView(lines, lines.slice(0, Math.max(1, lines.indexOf(''))), terminal.rows);
      });
    }
    return exitOf(statusVerdict(info));
  } catch (error) {
    if (!(error instanceof StoreUnavailable || error instanceof StateUnreadable)) throw error;
    if (terminal.isJson !== true) throw error;
    const because = forManualRetry(error.message);
    printResult({ fleet, verdict: 'unknown', because }, terminal);
    return EXIT.unknown;
  }
};

const withDetails = async (info: FleetStatus, store: OpenStore['store']): Promise<DetailedStatus> => ({
  ...(await withShadowScore(info, store)),
  backupReading: await loadBackupReading(store, info.fleet),
});

const withShadowScore = async (info: FleetStatus, store: OpenStore['store']): Promise<DetailedStatus> => {
  const { fleet, state, nowMs } = info;
  if (state?.summary?.mode !== 'shadow') return info;
  try {
    const incidents = await readIncidents(store, { fleet, state }, nowMs - SHADOW_SCORE_WINDOW_MS, nowMs);
    return { ...info, shadow: shadowScoreOf(incidents, nowMs) };
  } catch (error) {
    if (!(error instanceof StoreUnavailable)) throw error;
    return { ...info, shadow: forManualRetry(error.message) };
  }
};

/** Builds the JSON output. Its `briefing` lets a paging integration show the advice that the text output begins with. */
const reportOf = (info: DetailedStatus) => ({
  ...statusReport(info),
  briefing: statusBriefingOf(info),
  notArmed: obstaclesOf(info),
  ...(typeof info.shadow === 'object' && {
    shadow: { ...info.shadow, watchedMs: info.state?.summary?.shadowWatchedMs ?? null },
  }),
  ...(info.doctor !== undefined && { doctor: info.doctor }),
});

/** Prints one line per fleet, least healthy first. */
const printFleetOverview = async (
  names: readonly string[],
  options: GlobalOptions,
  terminal: Terminal,
): Promise<Exit> => {
  const info = await load(names, options, terminal);
  const fleets = info.toSorted((a, b) => rankOf(a) - rankOf(b));
  const verdict = worstOf(fleets.map(verdictOf));
  if (terminal.isJson === true) {
    const reports = fleets.map((each) =>
      'error' in each ? { fleet: each.fleet, verdict: 'unknown', because: each.error } : reportOf(each),
    );
    printResult({ verdict, fleets: reports, deployment: options.target }, terminal);
  } else {
    printResult(fleets, terminal, (shown) =>
      withVerdictInView(
        [...overviewLines(shown, terminal), ...targetLines(options)],
        overviewLines(shown.slice(0, 1), terminal),
        terminal.rows,
      ),
    );
  }
  return exitOf(verdict);
};

/**
 * Adds the last stored doctor result to a status. If that result cannot be loaded, the status is returned without it,
 * because the status matters more.
 */
const withDoctor = async (info: DetailedStatus, store: OpenStore['store']): Promise<DetailedStatus> => {
  try {
    const record = await readRecord(store, info.fleet);
    return record === null ? info : { ...info, doctor: record.report };
  } catch (error) {
    if (error instanceof StoreUnavailable) return info;
    throw error;
  }
};

const verdictOf = (info: FleetStatus | UnreadableFleet): ReportVerdict =>
  'error' in info ? 'unknown' : statusVerdict(info);

const rankOf = (info: FleetStatus | UnreadableFleet): number => severityOf('error' in info ? null : info);

/**
 * Fails if the CloudFormation stack has been deleted. The state table outlives the stack, so without this check
 * `status` would keep describing a controller that no longer exists. A live lease proves nothing, because the last
 * invocation outlives its function by up to two minutes. Only `quorate watch` monitors a fleet without a stack.
 * @throws StoreUnavailable
 */
const assertDeployed = async (
  fleets: readonly (FleetStatus | UnreadableFleet)[],
  options: GlobalOptions,
): Promise<void> => {
  const stack = `quorate-${options.stage}`;
  const isWatched = fleets.some(
    (each) => 'lease' in each && isLive(each.lease, each.nowMs) && isWatcherId(each.lease?.holder ?? ''),
  );
  if (isWatched || options.store !== `dynamodb:${stack}-state`) return;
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
  complete: (info: FleetStatus, store: OpenStore['store']) => Promise<DetailedStatus> | DetailedStatus = (info) => info,
): Promise<readonly (DetailedStatus | UnreadableFleet)[]> => {
  const { store, close } = await openStore(options.store, false);
  try {
    const signal = AbortSignal.timeout(DEADLINE_MS);
    const rows = Promise.all(
      names.map(async (fleet) => {
        try {
          const info = statusOf(fleet, await store.load(fleet, signal), terminal.nowMs());
          return await withDoctor(await complete(await withMemoryCaveats(info, store), store), store);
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
