/** One run of the sandbox: the plan, the confirmation, the proof, the evidence, the result and the removal. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '../../src/aws/sdk/failure.ts';
import { confirm } from '../../src/cli/operate/send-command.ts';
import { printResult } from '../../src/cli/shared/answer.ts';
import { labelled } from '../../src/cli/shared/layout.ts';
import { EXIT, type Exit } from '../../src/cli/shared/terminal.ts';
import { QuorateError } from '../../src/controller/errors.ts';
import { chooseZones, lookUpAddress, withRegion } from './account.ts';
import type { Context, SandboxContext } from './context.ts';
import type { Placement } from './create-fleet.ts';
import { collectEvidence } from './evidence.ts';
import { evidenceText } from './evidence-file.ts';
import { sandboxOf } from './names.ts';
import { planLines } from './plan.ts';
import { prove } from './proof.ts';
import { writeRecord } from './records.ts';
import { readLeft, removalLines, removeSandbox } from './removal.ts';
import { outcomeOf, resultLines, resultOf, shareableText } from './result.ts';
import { checkVcpuQuota } from './vcpu-quota.ts';

const EXITS = { passed: EXIT.fine, failed: EXIT.unhealthy, interrupted: EXIT.unknown } as const;

/** Only reads from AWS. @throws QuorateError, WrongUsage */
const agreeOnPlan = async (context: SandboxContext): Promise<Placement> => {
  const { account, options, terminal } = context;
  const zones = await chooseZones(account).catch((error: unknown) => {
    throw withRegion(error, account);
  });
  const warning = await checkVcpuQuota(context);
  const address = options.address ?? (await lookUpAddress());
  for (const line of planLines(context, address, zones)) terminal.error(line);
  for (const line of warning === null ? [] : labelled('warning', warning)) terminal.error(line);
  const prompt = { name: 'sandbox', options, terminal };
  if (!(await confirm('create a sandbox', 'costs money', prompt))) throw new QuorateError('not confirmed');
  terminal.signal.throwIfAborted();
  return { address, zones };
};

/**
 * @param nextInterrupt gives the evidence and the removal signals of their own, because the run's may already be aborted
 * @throws QuorateError, WrongUsage, but only before anything is created
 */
export const runSandbox = async (given: Context, nextInterrupt: () => AbortSignal): Promise<Exit> => {
  const { options, terminal } = given;
  const context = { ...given, sandbox: sandboxOf(options.out) };
  const placement = await agreeOnPlan(context);
  await writeRecord(context).catch((error: unknown) => {
    throw new QuorateError(`${messageOf(error)}: choose another folder with --out`);
  });
  const proof = await prove(context, placement);
  const afterInterrupt = (): SandboxContext => ({ ...context, terminal: { ...terminal, signal: nextInterrupt() } });
  const file = join(options.out, `result-${context.sandbox.id}.txt`);
  const evidenceFile = join(options.out, `result-${context.sandbox.id}-evidence.jsonl`);
  const write = async (path: string, text: string): Promise<void> =>
    await writeFile(path, text).catch((error: unknown) => terminal.error(messageOf(error)));
  const save = async (lines: readonly string[]): Promise<void> => await write(file, shareableText(lines));
  // The result is saved after each stage, because the removal can take longer than the run.
  await save(resultLines(resultOf(context, proof)));
  terminal.error('saving the evidence');
  const { peakMb, ...evidence } = await collectEvidence(afterInterrupt(), proof);
  await write(evidenceFile, evidenceText(context.sandbox.stage, evidence));
  const result = resultOf(context, { ...proof, measurements: { ...proof.measurements, peakMb } });
  await save(resultLines(result));
  if (terminal.isJson !== true) {
    printResult(result, terminal, (shown) => [
      '',
      ...resultLines(shown),
      '',
      'Please send both files, which have no account ids, addresses or user names:',
      `  ${file}`,
      `  ${evidenceFile}`,
      '',
    ]);
  }
  const removal =
    options.keep === true ? { left: await readLeft(context), problems: [] } : await removeSandbox(afterInterrupt());
  const remarks = [...removal.problems, ...removal.left.map((each) => `left: ${each}`)];
  await save([...resultLines(result), '', `removal  ${remarks.join('; ') || 'complete'}`]);
  const isClean = options.keep === true || removal.left.length === 0;
  const answer = {
    ok: result.outcome === 'passed' && isClean,
    id: context.sandbox.id,
    ...result,
    file,
    evidenceFile,
    ...removal,
  };
  printResult(answer, terminal, (shown) => [
    // The progress of a long removal has pushed the result off the screen.
    `result ${outcomeOf(shown)}: ${file}`,
    ...removalLines(context, shown),
  ]);
  return isClean ? EXITS[result.outcome] : EXIT.unhealthy;
};
