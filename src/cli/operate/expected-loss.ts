/**
 * Estimates the data that `evict`, `restart`, `failover` or `retire` would lose. These commands override the safety rules that
 * protect data (core/safety/gate.ts), so the operator sees the estimate before confirming.
 */

import * as v from 'valibot';
import { printable } from '../../text/printable.ts';
import { describeGivenUp } from '../../text/quarantine.ts';
import { ExplainReport } from '../../views/explain.ts';
import { FailoverReport } from '../../views/failover.ts';
import { QuarantineView } from '../../views/quarantine.ts';
import { askOnce, type BackendOptions, openBackend, parseReport } from '../shared/backend.ts';
import type { Terminal } from '../shared/terminal.ts';

interface LossEstimateRequest {
  readonly kind: string;
  readonly instanceId: string | null;
}

/**
 * @returns the estimate as text, or `null` for a command that does not override the safety rules that protect data. If
 * the query fails, the text says "unknown" and the operator can still go on.
 */
export const expectedLoss = async (
  { kind, instanceId }: LossEstimateRequest,
  options: BackendOptions & { readonly fleet: string },
  terminal: Terminal,
): Promise<string | null> => {
  if (kind === 'retire') return await quarantinedInOldGroup(options, terminal);
  const targetsMember = kind === 'evict' || kind === 'restart';
  if (!targetsMember && kind !== 'failover' && kind !== 'move') return null;
  const { fleet } = options;
  const backend = await openBackend(options, terminal);
  try {
    if (targetsMember) {
      const query = { kind: 'explain', fleet, instanceId: instanceId ?? undefined } as const;
      const reply = parseReport(await backend.ask(query), ExplainReport);
      if (!reply.ok) return printable(unknown(reply));
      const [quarantine] = reply.report.quarantines;
      return quarantine === undefined
        ? printable(reply.report.nodes[0]?.expectedLoss ?? 'unknown')
        : `it is in quarantine, so you give up ${describeGivenUp(quarantine.lostPercent)}`;
    }
    const reply = parseReport(await backend.ask({ kind: 'failover', fleet, order: kind }), FailoverReport);
    if (!reply.ok) return printable(unknown(reply));
    const { expected, path, sizeWarning, oldGroup } = reply.report;
    const notes = [PATH_LABELS[path], sizeWarning ?? [], oldGroup === undefined ? [] : `the old group is ${oldGroup}`];
    return printable(`${expected} (${notes.flat().join('; ')})`);
  } finally {
    backend.close();
  }
};

const Status = v.object({ active: v.nullable(v.string()), quarantines: v.optional(v.array(QuarantineView), []) });

/** @returns `null` if none is known, because the confirmation already says that the group's data is destroyed */
const quarantinedInOldGroup = async (
  options: BackendOptions & { readonly fleet: string },
  terminal: Terminal,
): Promise<string | null> => {
  const reply = await askOnce({ kind: 'status', fleet: options.fleet }, Status, options, terminal);
  if (!reply.ok) return null;
  const { active, quarantines } = reply.report;
  const ids = quarantines.filter(({ side }) => side !== active).map(({ instanceId }) => instanceId);
  return ids.length === 0 ? null : printable(`the entries that only its quarantined members hold: ${ids.join(', ')}`);
};

const PATH_LABELS = { move: 'failover to the standby', rebuild: 'rebuild in place' } as const;

const unknown = ({ message }: { readonly message: string }): string => `unknown (${message})`;
