/**
 * `quorate release`: shows its price, and checks for a MapStore, before it sends the command. The controller does not
 * know the maps' MapStores, so that refusal is the CLI's alone.
 */

import { type ApiRefusal, refusal } from '../../api/reply.ts';
import { InstanceName, Reason } from '../../api/text-fields.ts';
import { quorateCommand, shell } from '../../core/shell.ts';
import { printable } from '../../text/printable.ts';
import { describeLostShare, MAP_STORE_HARM, RELEASE_PRICE, RELEASE_STEPS } from '../../text/quarantine.ts';
import { ReleaseReport } from '../../views/release.ts';
import { dryRunLines, headLines } from '../inspect/report-lines.ts';
import { printResult } from '../shared/answer.ts';
import { askOnce, type BackendOptions } from '../shared/backend.ts';
import { labelled } from '../shared/layout.ts';
import { chooseFleetName, flagsOf } from '../shared/options.ts';
import { withProgress } from '../shared/progress.ts';
import { printRefusal } from '../shared/refusal.ts';
import { expandMemberId } from '../shared/short-id.ts';
import { type Exit, exitOf, type Session, type Terminal } from '../shared/terminal.ts';
import { type MapStoreReading, readMapStore } from './map-store.ts';
import { type ActionOptions, assertValid, sendCommand } from './send-command.ts';

type Preview = ReleaseReport & {
  readonly price: string;
  /** `null`: it was not read, because the instance is not in quarantine. */
  readonly mapStore: MapStoreReading | null;
};

export const previewRelease = async (id: string, options: BackendOptions, terminal: Terminal): Promise<Exit> => {
  const preview = await previewOf(id, options, terminal);
  if ('ok' in preview) return printRefusal(preview, terminal);
  printResult(preview, terminal, (shown) => previewLines(shown, terminal, flagsOf(preview.fleet, options)));
  return exitOf(preview.verdict);
};

export const release = async (id: string, options: ActionOptions, terminal: Session): Promise<Exit> => {
  assertValid(Reason, options.reason);
  const preview = await previewOf(id, options, terminal);
  if ('ok' in preview) return printRefusal(preview, terminal, 'nothing was begun: ');
  const { instanceId, answer, mapStore } = preview;
  // A repeated request may have been accepted earlier, which only the controller can tell.
  const mayBeRepeated = options.requestId !== undefined;
  if (mapStore?.state === 'found' || (answer.status === 'refused' && !mayBeRepeated))
    return printRefusal(refusal('refused', answer.detail), terminal);
  if (mapStore?.state === 'unknown') terminal.error(`warning: ${describeMapStore(mapStore)}`);
  return await sendCommand({ kind: 'release', instanceId }, options, terminal);
};

const previewOf = async (id: string, options: BackendOptions, terminal: Terminal): Promise<Preview | ApiRefusal> => {
  const instanceId = await expandMemberId(id, options, terminal);
  if (typeof instanceId !== 'string') return instanceId;
  assertValid(InstanceName, instanceId);
  const query = { kind: 'release', fleet: chooseFleetName(options), instanceId } as const;
  const reply = await askOnce(query, ReleaseReport, options, terminal);
  if (!reply.ok) return reply.message.startsWith("the request's kind") ? refusal('refused', TOO_OLD) : reply;
  const report = { ...reply.report, price: RELEASE_PRICE };
  if (report.quarantine === null) return { ...report, mapStore: null };
  const mapStore = await withProgress("the members' hosts", readMapStore(report.readableMembers, options), terminal);
  return mapStore.state === 'found'
    ? { ...report, mapStore, verdict: 'unhealthy', answer: { status: 'refused', detail: describeMapStore(mapStore) } }
    : { ...report, mapStore };
};

const TOO_OLD = 'the deployed version cannot release a member: deploy this one first';

const describeMapStore = (reading: MapStoreReading): string => {
  if (reading.state === 'none') return 'no map has one';
  return reading.state === 'found'
    ? `the map ${printable(reading.map)} has a MapStore, so ${MAP_STORE_HARM}`
    : `it is unknown whether a map has a MapStore (${printable(reading.why)}). If one has, ${MAP_STORE_HARM}`;
};

const previewLines = (preview: Preview, terminal: Terminal, flags: string): readonly string[] => {
  const { instanceId, answer, quarantine, mapStore, price } = preview;
  const head = [
    ...headLines(preview, terminal),
    ...dryRunLines(answer, quorateCommand(shell`release ${instanceId}`, flags, '--reason "..."'), terminal),
  ];
  if (quarantine === null || mapStore === null || mapStore.state === 'found') return head;
  const share = quarantine.lostPercent === null ? '' : `: ${describeLostShare(quarantine.lostPercent)}`;
  return [
    ...head,
    ...labelled('would do', RELEASE_STEPS),
    ...labelled('restores', `the entries that only it holds${share}`),
    ...labelled('price', price),
    ...labelled('MapStore', describeMapStore(mapStore)),
  ];
};
