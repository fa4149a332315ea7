/** Collects what explains a run, before the removal deletes it. */
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { DescribeScalingActivitiesCommand } from '@aws-sdk/client-auto-scaling';
import { call } from '../../src/aws/sdk/call.ts';
import { forManualRetry, messageOf } from '../../src/aws/sdk/failure.ts';
import type { SandboxContext } from './context.ts';
import { peakMbIn, readLogGroup, warningsIn } from './function-logs.ts';
import { type Excerpt, readConsole, readInstances } from './hosts.ts';
import { causeOf, isInitialised, quorate, succeeded } from './packaged-cli.ts';
import type { Proof } from './proof.ts';
import { readChangeSetFailures, readFailedEvents, readResources } from './stacks.ts';
import { MINUTE_MS } from './wait.ts';

export interface Evidence {
  readonly excerpts: readonly Excerpt[];
  /** The lines of Quorate's recording. Empty if there is none. */
  readonly recording: readonly string[];
  /** The controller's peak memory. */
  readonly peakMb: number | null;
}

/** The instances cost money until the removal begins. */
const DEADLINE_MS = 3 * MINUTE_MS;

const notRead = (source: string, error: unknown): Excerpt => ({
  source,
  lines: [`not read: ${forManualRetry(messageOf(error))}`],
});

const excerptOf = async (source: string, lines: Promise<readonly string[]>): Promise<Excerpt> =>
  await lines.then(
    (read) => ({ source, lines: read }),
    (error: unknown) => notRead(source, error),
  );

/** `status` prints its result and exits with 1 if the fleet is unhealthy, so the exit code is ignored. */
const outputOf = async (context: SandboxContext, args: readonly string[]): Promise<readonly string[]> => {
  const finished = await quorate(context, ...args);
  return finished.out === '' ? [causeOf(finished)] : finished.out.trimEnd().split('\n');
};

const readRecording = async (context: SandboxContext, fromMs: number): Promise<readonly string[]> => {
  const file = join(context.sandbox.folder, 'recording.jsonl.gz');
  const from = new Date(fromMs).toISOString();
  succeeded(await quorate(context, 'report', '--from', from, '--format', 'recording', '--out', file));
  const packed = await readFile(file);
  await rm(file);
  return gunzipSync(packed).toString().trimEnd().split('\n');
};

const fromQuorate = async (context: SandboxContext, fromMs: number): Promise<Omit<Evidence, 'peakMb'>> => {
  if (!isInitialised(context.sandbox.folder)) return { excerpts: [], recording: [] };
  const excerpts: Excerpt[] = [];
  // Only the report names the safety rules that blocked an action earlier.
  const report = ['report', '--from', new Date(fromMs).toISOString(), '--format', 'markdown'];
  for (const args of [['history'], ['status', '--verbose'], report]) {
    excerpts.push(await excerptOf(`quorate ${args[0]}`, outputOf(context, args)));
  }
  // The recording is read last, because the controller stores its ticks some seconds late.
  return await readRecording(context, fromMs).then(
    (recording) => ({ excerpts, recording }),
    (error: unknown) => ({ excerpts: [...excerpts, notRead('recording', error)], recording: [] }),
  );
};

const fromFunctions = async (context: SandboxContext): Promise<Omit<Evidence, 'recording'>> => {
  const resources = await readResources(context.account, context.sandbox.quorateStack);
  const excerpts: Excerpt[] = [];
  let peakMb: number | null = null;
  for (const { ResourceType, LogicalResourceId, PhysicalResourceId } of resources) {
    if (ResourceType !== 'AWS::Logs::LogGroup' || !PhysicalResourceId) continue;
    const events = readLogGroup(context, PhysicalResourceId);
    excerpts.push(await excerptOf(`warnings in ${PhysicalResourceId}`, events.then(warningsIn)));
    if (LogicalResourceId === 'ScheduleLogGroup') peakMb = await events.then(peakMbIn, () => null);
  }
  return { excerpts, peakMb };
};

/** A terminated instance soon loses its tags, but keeps its console for a while, so the hung ones are added by id. */
const readConsoles = async (context: SandboxContext, { measurements }: Proof): Promise<readonly Excerpt[]> => {
  const hung = measurements.hangs.flatMap(({ rehearsal }) => rehearsal?.instanceId ?? []);
  const tagged = (await readInstances(context)).flatMap(({ InstanceId }) => InstanceId ?? []);
  const ids = [...new Set([...hung, ...tagged])];
  return await Promise.all(ids.map(async (id) => await excerptOf(`console of ${id}`, readConsole(context, id))));
};

const readActivities = async ({ account, sandbox }: SandboxContext): Promise<readonly string[]> => {
  const command = new DescribeScalingActivitiesCommand({ AutoScalingGroupName: sandbox.fleetStack });
  const sent = account.retried.autoScaling.send(command);
  const { Activities = [] } = await call('autoscaling:DescribeScalingActivities', sent);
  return Activities.toReversed().map(({ StartTime, StatusCode, Description, StatusMessage, Cause }) =>
    [StartTime?.toISOString(), StatusCode, Description, StatusMessage, Cause].filter(Boolean).join(' '),
  );
};

/** A source that cannot be read costs only its own excerpt. An interrupt ends the slow ones. Never rejects. */
export const collectEvidence = async (given: SandboxContext, proof: Proof): Promise<Evidence> => {
  const { account, sandbox, terminal } = given;
  const signal = AbortSignal.any([terminal.signal, AbortSignal.timeout(DEADLINE_MS)]);
  const context = { ...given, terminal: { ...terminal, signal, error: () => {} } };
  const { beganMs, printed, doctorReport } = proof.trace;
  const [own, functions, consoles, ...others] = await Promise.all([
    fromQuorate(context, beganMs),
    fromFunctions(context).catch((error: unknown) => ({ excerpts: [notRead('log groups', error)], peakMb: null })),
    readConsoles(context, proof).catch((error: unknown) => [notRead('consoles', error)]),
    ...[sandbox.fleetStack, sandbox.quorateStack].map(
      async (stack) => await excerptOf(`failed events of ${stack}`, readFailedEvents(account, stack)),
    ),
    excerptOf(`failed validations of ${sandbox.quorateStack}`, readChangeSetFailures(account, sandbox.quorateStack)),
    excerptOf('Auto Scaling activities', readActivities(context)),
  ]);
  const checks = (doctorReport?.capabilities ?? []).flatMap(({ name, checks: all }) =>
    all.map(({ id, status, detail, fix }) => `${status} ${name}/${id}: ${detail}${fix ? ` (${fix})` : ''}`),
  );
  const excerpts = [
    { source: 'output', lines: printed },
    ...own.excerpts,
    ...(doctorReport === null ? [] : [{ source: 'quorate doctor', lines: checks }]),
    ...others,
    ...functions.excerpts,
    ...consoles,
  ];
  return { excerpts, recording: own.recording, peakMb: functions.peakMb };
};
