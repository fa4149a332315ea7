/** Doctor and the audit warn of a local watchdog, and keep their exit codes. */
import { describe, expect, it } from 'vitest';
import { auditOf } from '../../../src/doctor/audit/audit.ts';
import { readHostText } from '../../../src/doctor/audit/host-text.ts';
import { evaluateHost } from '../../../src/doctor/fleet/hosts.ts';
import { verdictOfCheck } from '../../../src/doctor/report.ts';
import { GOOD_FACTS, GOOD_HOST, goodFactsWith } from '../../support/audit/fleet.ts';
import { type Changes, fleetScreen, groupScreen, lookWith, pageWith, prose } from '../../support/audit/outputs.ts';
import { IDS } from '../../support/aws/wire-fleet.ts';

/** With the health check type EC2, only Quorate or a watchdog ends a hung member. The lines are those of the first host. */
const withLines = (lines: string): Changes => ({
  ...goodFactsWith.group({ checkTypes: ['EC2'] }),
  hosts: goodFactsWith.known(
    IDS.map((id, index) => readHostText(id, index > 0 ? GOOD_HOST : GOOD_HOST.replace(/monit=.*\n.*/, lines))),
  ),
});

const outputsOf = (changes: Changes): readonly string[] =>
  [groupScreen(changes), fleetScreen(changes), pageWith(changes)].map(prose);
const verdictsOf = (changes: Changes): readonly string[] => [
  auditOf({ ...GOOD_FACTS, ...changes }).verdict,
  lookWith(changes).verdict,
];
const doctorChecks = (lines: string) =>
  evaluateHost(GOOD_FACTS.fleet, {
    instanceId: 'i-1',
    status: '',
    sentAtMs: 1,
    repliedAtMs: 1,
    output: `now=1\n${lines}`,
  }).warnings;

const NONE = 'monit=no\nWatchdogSec=no';

it('says nothing of a host without a watchdog', () => {
  expect(doctorChecks(NONE)).toEqual([]);
  expect(verdictsOf(withLines(NONE))).toEqual(['fine', 'fine']);
  for (const text of outputsOf(withLines(NONE))) {
    expect(text).toMatch(/left hung(?!\*)/);
    expect(text).not.toMatch(/warning|watchdog/i);
  }
});

describe.each([
  ['watchdog-monit', 'monit=yes\nWatchdogSec=no', 'monit is running'],
  ['watchdog-unit', 'monit=no\nWatchdogSec=yes', 'unit has WatchdogSec'],
])('%s on one host', (id, lines, found) => {
  const changes = withLines(lines);

  it('is a warning of doctor, with a fix', () => {
    expect(doctorChecks(lines)).toMatchObject([{ id, kind: 'warning', fix: expect.any(String) }]);
    expect(doctorChecks(lines).map(verdictOfCheck)).toEqual(['fine']);
  });

  it('is a warning in every output of the audit, which does not claim "left hung"', () => {
    for (const text of outputsOf(changes)) {
      expect(text).toMatch(/no findings; 1 warning/i);
      expect(text).toMatch(new RegExp(`${found} on ${IDS[0]} ?\\. .*Quorate cannot prevent that.* Fix: `));
      expect(text).not.toContain('left hung');
    }
  });

  it("is in the audit's JSON, and changes no exit code", () => {
    expect(auditOf({ ...GOOD_FACTS, ...changes })).toMatchObject({
      warnings: [{ name: id }],
      acting: { hungMember: { unaided: 'unknown', today: 'restarted' } },
    });
    expect(verdictsOf(changes)).toEqual(['fine', 'fine']);
  });
});

describe.each([
  ['no answer', ''],
  ['a systemd that does not answer', 'monit=no\nWatchdogSec=unknown'],
])('with %s', (_, lines) => {
  it('doctor reports the watchdog as not checked, and keeps its exit code', () => {
    expect(doctorChecks(lines)).toMatchObject([{ id: 'watchdog', kind: 'could-not-check' }]);
    expect(doctorChecks(lines).map(verdictOfCheck)).toEqual(['fine']);
  });

  it('the audit marks "left hung" as assumed, and keeps its exit code', () => {
    for (const text of outputsOf(withLines(lines))) expect(text).toMatch(/left hung\*.*no unchecked watchdog/);
    expect(verdictsOf(withLines(lines))).toEqual(['fine', 'fine']);
  });
});
