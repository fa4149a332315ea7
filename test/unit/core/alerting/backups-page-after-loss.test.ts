/** Whether backups that stay out of sync get a page of their own in an incident that has lost sessions. */
import { expect, it } from 'vitest';
import { situationOf } from '../../../../src/core/alerting/problem.ts';
import { problemsOf } from '../../../../src/core/alerting/problems.ts';
import { quorate, T0 } from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const OUT_OF_SYNC_MS = T0 - 280_000;

const isNewsWithLossAt = (atMs: number): boolean => {
  const healthy = quorate();
  const { incident } = decide({ nodes: { 3: { 1: 'down' } }, untilS: 20 }).last.state;
  const loss = { extent: 'some', percent: 33, detail: '2 of 3 members left', sinceMs: atMs, atMs };
  const impacts = [{ kind: 'backups', instanceIds: [], sinceMs: OUT_OF_SYNC_MS, notifyAtMs: T0, pageAtMs: T0 }];
  const state = { ...healthy, incident: { ...incident!, loss }, summary: { ...healthy.summary!, impacts } };
  return problemsOf(situationOf(state, null)).some(
    ({ section, level, keys }) => section === 'backups-not-in-sync' && level === 'page' && keys.length > 0,
  );
};

it('backups that fall out of sync after a loss page again, unlike those that the page about the loss has named', () => {
  expect(isNewsWithLossAt(OUT_OF_SYNC_MS - 60_000)).toBe(true);
  expect(isNewsWithLossAt(OUT_OF_SYNC_MS + 60_000)).toBe(false);
});
