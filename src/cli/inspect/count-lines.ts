/** Formats the load balancer's request counts for `status`. The counts are minutes old, so their age is shown. */

import { MINUTE_MS } from '../../core/alerting/balancer-counts.ts';
import type { Summary } from '../../core/model/stored/history.ts';
import { count, plural } from '../../incidents/report/units.ts';
import { span } from '../../text/span.ts';
import { labelled } from '../shared/layout.ts';

export const countLines = (summary: Summary | undefined, nowMs: number): readonly string[] => {
  if (summary?.counts === undefined) return [];
  const { counts, countsRead } = summary;
  const last = counts.at(-1);
  if (last === undefined) {
    const why = countsRead === undefined ? 'not read yet' : 'CloudWatch has no recent data';
    return labelled('requests', `unknown: ${countsRead?.error ?? why}`);
  }
  const { fromMs, requests, errors, responseMs } = last;
  if (summary.outage?.seenAtMs === summary.atMs && summary.outage.sinceMs >= fromMs + MINUTE_MS)
    return labelled('requests', 'not counted yet: the last minute in CloudWatch is from before this outage');
  const time = responseMs === null ? 'unknown' : `${count(responseMs)} ms`;
  return [
    ...labelled('requests', `${count(errors)} of ${plural(requests, 'request')} got a 5xx; mean response time ${time}`),
    ...labelled('', `in the minute that ended ${span(nowMs - fromMs - MINUTE_MS)} ago (CloudWatch)`),
  ];
};
