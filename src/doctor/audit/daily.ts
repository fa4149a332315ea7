/** The daily audit. Operators are notified of each new finding once. */
import * as v from 'valibot';
import type { Advice, Clock } from '../../controller/ports.ts';
import { parseJson } from '../../text/parse-json.ts';
import { reasonToSkipDaily } from '../fleet/outage.ts';
import { type AuditReport, auditOf, hasGaps } from './audit.ts';
import { describeCost } from './costs.ts';
import type { AuditFinding } from './evaluate.ts';
import type { AuditSources } from './facts.ts';
import { readFacts } from './read.ts';
import { titleOf } from './titles.ts';
import { describeTradeOffs } from './trade-offs.ts';
import { describeWarning } from './warnings.ts';

/** Names of the findings that were already notified. */
const NotifiedFindings = v.array(v.string());

/**
 * @param advise notifies the operators
 * @returns a summary for the log
 * @throws QuorateError when the notification fails
 */
export const auditDaily = async (
  sources: AuditSources,
  clock: Pick<Clock, 'nowMs'>,
  advise: (advice: Advice) => Promise<void>,
): Promise<string> => {
  const { name } = sources.fleet;
  const report = auditOf(await readFacts(sources));
  if (!report.isGroupRead) return `${name}: the group could not be read`;
  const reason = await reasonToSkipDaily(sources.store, name, clock);
  if (reason !== null) return `${name}: skipped, because ${reason}`;
  const { notes } = sources.store;
  const known = await readNotifiedFindings(sources);
  const all = [
    ...report.warnings.map((each) => ({ name: each.name, line: describeWarning(each) })),
    ...[...report.findings, ...report.recommendations].map((each) => ({
      name: each.name,
      line: describeFinding(each),
    })),
  ];
  const fresh = all.filter((finding) => !known.includes(finding.name));
  if (fresh.length > 0) await advise(adviceOf(report, fresh));
  // Keep earlier findings if some reads failed, because they may still apply.
  const kept = hasGaps(report.unread) ? known : [];
  const names = new Set([...kept, ...all.map((finding) => finding.name)]);
  await notes?.write(name, 'audit', JSON.stringify([...names]));
  return `${name}: ${all.length} findings, ${fresh.length} of them new`;
};

const readNotifiedFindings = async ({ store, fleet }: AuditSources): Promise<readonly string[]> => {
  const known = v.safeParse(NotifiedFindings, parseJson((await store.notes?.read(fleet.name, 'audit')) ?? ''));
  return known.success ? known.output : [];
};

const adviceOf = ({ fleet }: AuditReport, fresh: readonly { readonly line: string }[]): Advice => {
  const settings = fresh.length === 1 ? 'a setting costs' : `${fresh.length} settings cost`;
  return {
    subject: `${fleet}: ${settings} seconds or sessions`,
    lines: fresh.map(({ line }) => line),
    command: 'audit',
  };
};

const describeFinding = (finding: AuditFinding): string => {
  const { name, read, costs, remedy, flags } = finding;
  const tradeOffs = describeTradeOffs(finding).map(([label, texts]) => ` ${label}: ${texts.join('; ')}.`);
  return `${titleOf(name)}: ${read}. Cost: ${costs.map(describeCost).join('; ')}. You: ${remedy}${flags.length > 0 ? ` (${flags.join(' ')})` : ''}.${tradeOffs.join('')}`;
};
