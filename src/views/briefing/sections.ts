/**
 * One row for each section of docs/runbook.md: the problem's title, its reasons, and the step that helps. A row says
 * nothing about requests or lost sessions; that is left to text/claims.ts.
 */

import type { Section } from '../../core/alerting/problem.ts';
import { APPLICATIONS } from './application-rows.ts';
import { CHANGES } from './change-rows.ts';
import { MEMBERS } from './member-rows.ts';
import { OUTAGES } from './outage-rows.ts';
import { QUARANTINES } from './quarantine-rows.ts';
import type { Row } from './row.ts';

export const SECTIONS: Readonly<Record<Section, Row>> = {
  ...OUTAGES,
  ...APPLICATIONS,
  ...MEMBERS,
  ...CHANGES,
  ...QUARANTINES,
};
