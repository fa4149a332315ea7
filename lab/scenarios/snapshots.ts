/** All members are lost, and the sessions are restored from the latest snapshot, without any later changes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ListObjectsV2Command } from '@aws-sdk/client-s3';
import { PLAN } from '../run/interfaces.ts';
import type { Stage } from '../run/stage/stage.ts';
import type { Session } from '../traffic/clients/call.ts';
import { DEFAULT_MIX } from '../traffic/clients/clients.ts';
import { totalLoss } from './quorum.ts';
import type { Played, Scenario } from './scenario.ts';
import { moved } from './standby.ts';

const TAKEN_WITHIN_MS = 90_000;
const POLL_EVERY_MS = 500;
/**
 * The time from the snapshot until the fault. Users keep logging in and out meanwhile, and no snapshot contains those
 * changes.
 */
const SINCE_MS = 8_000;
/** About one logout and login a second. At the default rate, `SINCE_MS` often passes without any. */
const BUSY_MIX = { ...DEFAULT_MIX, logout: 0.02 };
/** A logout that fails during the outage would leave the fate of its session unknown. */
const NO_LOGOUTS = { ...DEFAULT_MIX, logout: 0 };

const generations = async ({ region }: Stage): Promise<readonly string[]> => {
  const command = new ListObjectsV2Command({ Bucket: PLAN.vault.bucket });
  const { Contents = [] } = await region.clients.s3.send(command);
  return Contents.flatMap(({ Key = '' }) => (Key.endsWith('/manifest.json') ? [Key] : []));
};

const untilTaken = async (stage: Stage): Promise<void> => {
  const untilMs = Date.now() + TAKEN_WITHIN_MS + stage.extraCopyMs;
  while ((await generations(stage)).length === 0) {
    if (Date.now() > untilMs) throw new Error('no generation was taken in time');
    await sleep(POLL_EVERY_MS);
  }
  stage.clients.changeMix(BUSY_MIX);
  await sleep(SINCE_MS);
  stage.clients.changeMix(NO_LOGOUTS);
};

interface RestoreReport {
  readonly restored: number;
  readonly ageS: number;
  readonly beganAtMs: number;
}

const RESTORE_REPORT =
  /snapshot: (\d+) sessions restored, of (\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d)(\d{3})Z-\w+, ([\d.]+) s old/;

/** What the controller reported about the restore. The snapshot's time is read from its name. */
const restoreReportIn = (sentences: readonly string[]): RestoreReport | null => {
  const found = RESTORE_REPORT.exec(sentences.join('\n'));
  if (found === null) return null;
  const [, restored, hour = '', minute = '', second = '', ms = '', ageS] = found;
  const beganAtMs = Date.parse(`${hour}:${minute}:${second}.${ms}Z`);
  return { restored: Number(restored), ageS: Number(ageS), beganAtMs };
};

/**
 * Logins and logouts within this time before the snapshot are not checked. They are timed by another process, and may
 * not have reached the session map yet.
 */
const MARGIN_MS = 1_000;

const expected = (played: Played): readonly string[] => {
  const told = restoreReportIn(played.sentences);
  if (told === null) return [...moved(played), 'it was not told what came back and how old it was'];
  const { faultAtMs, census } = played;
  const wasOpen = ({ openedMs, end }: Session): boolean =>
    openedMs < told.beganAtMs - MARGIN_MS && (end === null || end.atMs >= faultAtMs);
  const kept = census.sessions.filter(wasOpen);
  const lost = kept.filter(({ end }) => end?.how === 'forced');
  const back = census.sessions.filter(({ end }) => end?.resurrected === true);
  const wrongly = back.filter(({ end }) => (end?.atMs ?? 0) < told.beganAtMs - MARGIN_MS);
  const ageMs = told.ageS * 1_000;
  const wrong: readonly (readonly [boolean, string])[] = [
    [kept.length === 0, 'no user had a session in the generation'],
    [census.sessions.every(({ end }) => end?.how !== 'forced'), 'no user had logged in since the snapshot'],
    [lost.length > 0, `${lost.length} of ${kept.length} sessions in the generation were lost`],
    [told.restored < kept.length, `${told.restored} restored, of ${kept.length} that were open`],
    [wrongly.length > 0, `${wrongly.length} sessions came back that had ended before it`],
    [ageMs < faultAtMs - told.beganAtMs, `it was said to be ${told.ageS} s old, and was older`],
  ];
  return [...moved(played), ...wrong.filter(([isSo]) => isSo).map(([, words]) => words)];
};

export const totalLossWithSnapshots: Scenario = {
  ...totalLoss,
  name: 'total-loss-vault',
  title: 'All members crash, and sessions are restored from a snapshot',
  story:
    'A session snapshot is stored outside the cluster, and users keep logging in and out. Then all three processes crash at once, and ' +
    'the new cluster is restored from the snapshot. Sessions in the snapshot continue. Users who logged in since must log in again, and ' +
    'users who logged out since are logged in again.',
  hasVault: true,
  bringsBack: true,
  prelude: untilTaken,
  expect: expected,
};
