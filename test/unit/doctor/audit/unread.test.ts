/** Tests that the audit lists the settings that it could not read, and never reports them as correct. */
import { expect, it } from 'vitest';
import { auditOf } from '../../../../src/doctor/audit/audit.ts';
import type { AuditFacts } from '../../../../src/doctor/audit/facts.ts';
import { GOOD_FACTS, GOOD_HOST, goodFactsWith, hostsWith, TARGETS } from '../../../support/audit/fleet.ts';

const { known } = goodFactsWith;
const withSessions = (map: string): Pick<AuditFacts, 'fleet'> => ({
  fleet: { ...GOOD_FACTS.fleet, sessions: { maps: [map] } as never },
});

it.each([
  ['some maps', goodFactsWith.hosts('sessions 1', '? 0')],
  ['some maps', goodFactsWith.hosts('sessions 1', 'sessions ?')],
  ['some maps', goodFactsWith.hosts('rest=true', 'imports=yes')],
  ['all maps', goodFactsWith.hosts(/map=.*/, 'second=yes\nmap=?')],
  ['the JVM and member', goodFactsWith.hosts(/MaxMeta[\s\S]*/, '')],
  ['split-brain protection', goodFactsWith.hosts('rest=true', 'protection=own ?')],
  ['OutOfMemoryError', goodFactsWith.hosts('ExitOnOutOfMemoryError=yes', 'OnOutOfMemoryError=other')],
  ['the unit', goodFactsWith.hosts('memory=', 'LoadState=unknown\nmemory=')],
  ['whether the unit restarts', goodFactsWith.hosts('Restart=always\n', '')],
  ['fenced', goodFactsWith.hosts('refuses=yes', 'refuses=')],
  [
    'graceful shutdown',
    { ...goodFactsWith.hosts('policy=GRACEFUL', 'enabled=false'), ...goodFactsWith.group({ min: 1 }) },
  ],
])('cannot tell, and finds nothing, when %s cannot be read (%#)', (what, changes) => {
  expect(auditOf({ ...GOOD_FACTS, ...changes })).toMatchObject({
    verdict: 'unknown',
    findings: [],
    unread: [{ what: expect.stringContaining(what) }],
  });
});

it('calls no map fine that has no backup, wherever SSM cuts the output', () => {
  const whole = GOOD_HOST.replace(/map=.*/, 'map=default 1 0\nmap=_web_My%20Shop 0 0');
  const verdicts = Array.from({ length: whole.length + 1 }, (_, length) => {
    const hosts = known(hostsWith(() => whole.slice(0, length)));
    return auditOf({ ...GOOD_FACTS, ...withSessions('_web_My Shop'), hosts }).verdict;
  });
  expect(new Set(verdicts)).toEqual(new Set(['unknown', 'unhealthy']));
  expect(verdicts.at(-1)).toBe('unhealthy');
});

it('states no time and no cost that depends on an unread host', () => {
  const { cases, findings } = auditOf({
    ...GOOD_FACTS,
    ...goodFactsWith.group({ checkTypes: ['EC2'] }),
    ...goodFactsWith.controller({ isDeployed: false }),
    hosts: { ok: false, error: 'there is no document yet' },
  });
  const caseOf = (fault: string) => cases.find((each) => each.fault.includes(fault));

  for (const fault of ['hangs', 'Metaspace']) {
    expect(caseOf(fault)).toMatchObject({ aloneS: null, unknown: expect.arrayContaining(['relievedS', 'aloneS']) });
  }
  expect(caseOf('stuck')).toMatchObject({ aloneS: null, unknown: [] });
  expect(caseOf('dies')).toMatchObject({ aloneS: 30, unknown: ['wholeS'] });
  expect(findings.flatMap(({ costs }) => costs).filter(({ when }) => when.includes('hangs'))).not.toContainEqual(
    expect.objectContaining({ seconds: expect.any(Number) }),
  );
});

it('takes no JVM flag for set if all hosts keep their flags in a file', () => {
  const { outlook } = auditOf({ ...GOOD_FACTS, ...goodFactsWith.hosts('java=', 'options=elsewhere\njava=') });

  expect(outlook.outages.find(({ fault }) => fault.includes('Metaspace'))?.today).toBe('unknown');
});

it('judges a session map whose own entry came before the cut', () => {
  const cut = goodFactsWith.hosts('done', 'map=cart');
  expect(auditOf({ ...GOOD_FACTS, ...withSessions('sessions'), ...cut }).verdict).toBe('fine');
});

it('accepts split-brain protection that survives one eviction', () => {
  const hosts = goodFactsWith.hosts('rest=true', 'protection=majority 2');
  expect(auditOf({ ...GOOD_FACTS, ...hosts }).verdict).toBe('fine');
});

it('finds a unit that does not run the member', () => {
  const hosts = goodFactsWith.hosts('memory=', 'LoadState=loaded\nActiveState=inactive\nmemory=');
  expect(auditOf({ ...GOOD_FACTS, ...hosts }).findings).toMatchObject([{ name: 'wrong unit' }]);
});

it('gives a command for every target group that has the problem', () => {
  const delays = { a: 300, b: 120, c: 10 };
  const { findings } = auditOf({
    ...GOOD_FACTS,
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
