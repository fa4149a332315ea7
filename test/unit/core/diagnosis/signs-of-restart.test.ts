/** What shows that a failed member's process has ended, so that its successor gets the startup grace. */
import { expect, it } from 'vitest';
import { NEWER_PROCESS } from '../../../../src/core/diagnosis/host-reports.ts';
import { hostOf } from '../../../../src/core/model/state.ts';
import * as w from '../../../support/core/observations.ts';
import { settle } from '../../../support/core/settle.ts';
import { decide } from '../../../support/core/timeline.ts';

it('a member whose host was unreachable keeps its startup grace when its port opens and does not answer yet', () => {
  const rebooted = decide({ nodes: { 3: { 1: 'off', 8: 'dropped' } }, untilS: 40 });
  const hung = decide({ nodes: { 3: { 1: 'dropped' } }, untilS: 40 });

  expect(rebooted.acts).toEqual(['8 deregister i-3']);
  expect(rebooted.last.plan).toMatchObject({ reason: expect.stringContaining('may be restarting') });
  expect(hung.kill).toContain('kill i-3');
});

it('a host that refuses a kill because its process is newer than the failure reports a restart', () => {
  const hung = w.withVictim(w.hung);
  const kill = w.firstActionStep(hung)!;
  const nowMs = kill.nowMs + 1_000;
  const hostAfter = (exitCode: number) => {
    const commands = [w.result(3, 'kill', { status: 'failed', exitCode, detail: '' })];
    return hostOf(w.stepAt(settle(kill), nowMs, { ...hung, more: { commands } }).state, 'i-3');
  };

  expect(hostAfter(NEWER_PROCESS)).toMatchObject({
    report: { service: 'running' },
    outage: { mayRestart: true, wasKilled: false, graceFromMs: nowMs },
  });
  expect(hostAfter(1)).toMatchObject({ outage: { mayRestart: false, wasKilled: true } });
});
