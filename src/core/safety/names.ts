/** The names of the safety rules. Messages show the name, and the number after it leads to docs/runbook.md. */
import type { SafetyBlock } from '../model/actions.ts';

const NAMES: Readonly<Record<SafetyBlock['rail'], string>> = {
  I1: 'one action at a time',
  I2: 'insufficient evidence',
  I3: 'quorum protection',
  I4: 'backup sync',
  I5: 'operator control',
  I6: 'state store',
  I9: 'rate limit',
  I10: 'failover verification',
  I11: 'opt-in tag',
  I12: 'target identity',
  I13: 'last copy',
  I14: 'remedy check',
  I15: 'restart grace',
  I16: 'back-off',
};

/** For example `rate limit (I9)`. A rule that a later version stored is shown by its number. */
export const ruleName = (rail: string): string => {
  const name = Object.entries(NAMES).find(([id]) => id === rail)?.[1];
  return name === undefined ? rail : `${name} (${rail})`;
};

export const describeBlock = ({ rail, reason }: { rail: string; reason: string }): string =>
  `${ruleName(rail)}: ${reason}`;
