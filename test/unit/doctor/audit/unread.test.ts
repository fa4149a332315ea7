/** What the audit could not read is listed, and never passes as fine. */
import { expect, it } from 'vitest';
import { auditOf } from '../../../../src/doctor/audit/audit.ts';
import type { Facts } from '../../../../src/doctor/audit/facts.ts';
import { GOOD_HOST, hostsWith, TARGETS, WELL, wellBut } from '../../../support/audit/fleet.ts';

const { known } = wellBut;
const withSessions = (map: string): Pick<Facts, 'fleet'> => ({
  fleet: { ...WELL.fleet, sessions: { maps: [map] } as never },
});

it.each([
  ['some maps', wellBut.hosts('sessions 1', '? 0')],
  ['some maps', wellBut.hosts('sessions 1', 'sessions ?')],
  ['some maps', wellBut.hosts('rest=true', 'imports=yes')],
  ['the JVM and member', wellBut.hosts(/MaxMeta[\s\S]*/, '')],
  ['split-brain protection', wellBut.hosts('rest=true', 'protection=own ?')],
  ['OutOfMemoryError', wellBut.hosts('ExitOnOutOfMemoryError=yes', 'OnOutOfMemoryError=other')],
  ['the unit', wellBut.hosts('memory=', 'LoadState=unknown\nmemory=')],
  ['fenced', wellBut.hosts('refuses=yes', 'refuses=')],
  ['graceful shutdown', { ...wellBut.hosts('policy=GRACEFUL', 'enabled=false'), ...wellBut.group({ min: 1 }) }],
])('cannot tell, and finds nothing, when %s cannot be read (%#)', (what, changes) => {
  expect(auditOf({ ...WELL, ...changes })).toMatchObject({
    verdict: 'unknown',
    findings: [],
    unread: [{ what: expect.stringContaining(what) }],
  });
});

it('calls no map fine that has no backup, wherever SSM cuts the output', () => {
  const whole = GOOD_HOST.replace(/map=.*/, 'map=default 1 0\nmap=_web_My%20Shop 0 0');
  const verdicts = Array.from({ length: whole.length + 1 }, (_, length) => {
    const hosts = known(hostsWith(() => whole.slice(0, length)));
    return auditOf({ ...WELL, ...withSessions('_web_My Shop'), hosts }).verdict;
  });
  expect(new Set(verdicts)).toEqual(new Set(['unknown', 'unhealthy']));
  expect(verdicts.at(-1)).toBe('unhealthy');
});

it('judges a session map whose own entry came before the cut', () => {
  const cut = wellBut.hosts('done', 'map=cart');
  expect(auditOf({ ...WELL, ...withSessions('sessions'), ...cut }).verdict).toBe('fine');
});

it('accepts split-brain protection that survives one eviction', () => {
  const hosts = wellBut.hosts('rest=true', 'protection=majority 2');
  expect(auditOf({ ...WELL, ...hosts }).verdict).toBe('fine');
});

it('finds a unit that does not run the member', () => {
  const hosts = wellBut.hosts('memory=', 'LoadState=loaded\nActiveState=inactive\nmemory=');
  expect(auditOf({ ...WELL, ...hosts }).findings).toMatchObject([{ name: 'wrong unit' }]);
});

it('gives a command for every target group that has the problem', () => {
  const delays = { a: 300, b: 120, c: 10 };
  const { findings } = auditOf({
    ...WELL,
    targetGroups: known(
      Object.entries(delays).map(([arn, deregistrationS]) => ({
        ...TARGETS,
        arn,
        deregistrationS,
      })),
    ),
  });
  const named = findings.flatMap(({ commands }) => commands).map((command) => /-arn (\w+)/.exec(command)?.[1] ?? '');
  expect(named.toSorted()).toEqual(['a', 'b']);
});
