/**
 * Estimates the data that `evict`, `restart` or `failover` would lose. These commands override the safety rules that
 * protect data (core/safety/gate.ts), so the operator sees the estimate before confirming.
 */

import { printable } from '../../text/printable.ts';
import { ExplainReport } from '../../views/explain.ts';
import { FailoverReport } from '../../views/failover.ts';
import { type BackendOptions, openBackend, parseReport } from '../shared/backend.ts';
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
  const targetsMember = kind === 'evict' || kind === 'restart';
  if (!targetsMember && kind !== 'failover' && kind !== 'move') return null;
  const { fleet } = options;
  const backend = await openBackend(options, terminal);
  try {
    if (targetsMember) {
      const query = { kind: 'explain', fleet, instanceId: instanceId ?? undefined } as const;
      const reply = parseReport(await backend.ask(query), ExplainReport);
      return printable(reply.ok ? (reply.report.nodes[0]?.expectedLoss ?? 'unknown') : unknown(reply));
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

const PATH_LABELS = { move: 'failover to the standby', rebuild: 'rebuild in place' } as const;

const unknown = ({ message }: { readonly message: string }): string => `unknown (${message})`;
