/** `quorate audit --group` states no figure, finding or benefit that rests on a setting that it could not read. */
import { describe, expect, it } from 'vitest';
import type { GroupSettings } from '../../../src/aws/inventory/group-settings.ts';
import { fitSentences, viewOf } from '../../../src/cli/first-look/words.ts';
import { readHostText } from '../../../src/doctor/audit/host-text.ts';
import type { RecoverySettings } from '../../../src/doctor/audit/recovery-settings.ts';
import { settingsOf } from '../../../src/doctor/audit/settings.ts';
import { FAULTS } from '../../../src/doctor/audit/worst-cases.ts';
import { factsOf, type GroupReading } from '../../../src/doctor/first-look/facts.ts';
import { type FirstLook, firstLookOf } from '../../../src/doctor/first-look/first-look.ts';
import { GOOD_HOST, GROUP, goodFactsWith, TARGETS } from '../../support/audit/fleet.ts';
import { IDS } from '../../support/aws/wire-fleet.ts';

const { known } = goodFactsWith;

const GOOD = `port=5701\nservice=api.service\nversion=5.7.0\n${GOOD_HOST}`;
const HEARTBEAT = 'hazelcast.max.no.heartbeat.seconds';
const DEFAULTS = GOOD.replace(/hazelcast\..*\n/g, '');

const fromFile = (text: string): string => text.replace('=member', '=file');
const withImports = (text: string): string => fromFile(text).replace('map=', 'imports=yes\nmap=');
const withFlag = (text: string, line: string): string => text.replace('java=', `${line}\njava=`);
const withOptionsFile = (text: string): string => withFlag(text, 'options=elsewhere');
const NO_CONFIGURATION = GOOD.replace(/configuration=[\s\S]*/, 'done');

const readingOf = (...texts: readonly string[]): GroupReading => ({
  region: 'eu-central-1',
  group: { ...GROUP, name: 'api-servers', tag: null, checkTypes: ['EC2'] } as unknown as GroupSettings,
  around: {
    hooks: known([]),
    pooled: known(0),
    schedule: known([]),
    targetGroups: known([TARGETS]),
    agents: known(IDS),
  },
  hosts: {
    status: texts.length === 0 ? 'not asked' : 'read',
    problem: null,
    hosts: texts.map((text, index) => readHostText(IDS[index] ?? '', text)),
  },
});
const lookAt = (...texts: readonly string[]): FirstLook => firstLookOf(readingOf(...texts));
const lookAtAll = (text: string): FirstLook => lookAt(text, text, text);
const todayOf = ({ outlook }: FirstLook, fault: string): unknown =>
  outlook?.outages.find((each) => each.fault === fault)?.today;

const isKnown = (name: keyof RecoverySettings, ...texts: readonly string[]): boolean => {
  const { recovery, worst } = settingsOf(factsOf(readingOf(...texts)));
  return recovery[name] === worst[name];
};

const UNREADABLE: readonly (readonly [keyof RecoverySettings, string, string])[] = [
  ['heartbeatS', 'a placeholder', fromFile(GOOD).replace('seconds=60', 'seconds=?')],
  ['heartbeatS', 'imports', withImports(DEFAULTS)],
  ['heartbeatS', 'an options file', withOptionsFile(DEFAULTS)],
  ['heartbeatS', 'a flag that an import may override', withImports(withFlag(DEFAULTS, `${HEARTBEAT}=60`))],
  ['heartbeatS', 'a placeholder as interval', GOOD.replace('rest=', 'hazelcast.heartbeat.interval.seconds=?\nrest=')],
  ['heartbeatS', 'no configuration', NO_CONFIGURATION],
  ['backups', 'a placeholder in one map', GOOD.replace('done', 'map=carts ? 0\ndone')],
  ['backups', 'imports', withImports(GOOD)],
  ['backups', 'no configuration', NO_CONFIGURATION],
  ['mergesMissingKeys', 'a placeholder', GOOD.replace('PutIfAbsentMergePolicy', '?')],
  ['isZoneAware', 'a placeholder', GOOD.replace('ZONE_AWARE', '?')],
  ['isZoneAware', 'imports', withImports(GOOD.replace('zones=ZONE_AWARE\n', ''))],
  ['stopsGracefully', 'a placeholder', GOOD.replace('GRACEFUL', '?')],
  ['stopsGracefully', 'an options file', withOptionsFile(DEFAULTS)],
  ['limitsMetaspace', 'an options file', withOptionsFile(GOOD)],
  ['exitsOnOutOfMemory', 'an options file', withOptionsFile(GOOD)],
  ['exitsOnOutOfMemory', 'a command', GOOD.replace('ExitOnOutOfMemoryError=yes', 'OnOutOfMemoryError=other')],
  ['heapDumpS', 'an options file', withOptionsFile(GOOD)],
  ['restartsOnExit', 'no answer of systemd', GOOD.replace('Restart=always\n', '')],
  ['canFence', 'no kernel configuration', GOOD.replace('refuses=yes', 'refuses=')],
  ['isReadable', 'a placeholder', fromFile(GOOD).replace('rest=true', 'rest=?')],
];

describe.each(UNREADABLE)('%s, with %s,', (name, _, text) => {
  it('is unknown, and listed as not checked', () => {
    expect(isKnown(name, text, text, text)).toBe(false);
    expect(lookAtAll(text).verdict).toBe('unknown');
  });

  it('is unknown even if the other hosts show it', () => {
    expect([isKnown(name, GOOD, GOOD, GOOD), isKnown(name, GOOD, GOOD, text)]).toEqual([true, false]);
  });
});

describe('a host that was read in part', () => {
  it('leaves a figure known that another host already makes the worst', () => {
    const look = lookAt(GOOD.replace('ExitOnOutOfMemoryError=yes\n', ''), GOOD, GOOD.replace('Restart=always\n', ''));

    expect(todayOf(look, FAULTS.metaspace)).toBe('never');
    expect(isKnown('backups', GOOD.replace('sessions 1', 'sessions 0'), GOOD, NO_CONFIGURATION)).toBe(true);
  });

  it("does not hide another host's finding", () => {
    const look = lookAt(GOOD.replace('seconds=60', 'seconds=300'), GOOD, NO_CONFIGURATION);

    expect(look.changes.map(({ read }) => read)).toContain(`${HEARTBEAT} is 300 on ${IDS[0]}`);
    expect(todayOf(look, FAULTS.hangs)).toBe('unknown');
  });

  it.each([
    ['in a flag', withFlag(NO_CONFIGURATION, `${HEARTBEAT}=300`)],
    ['by the default of 2.x', NO_CONFIGURATION.replace('5.7.0', '2.6.9')],
  ])('has a finding but no figure for a long timeout %s, which its configuration may override', (_, text) => {
    const look = lookAtAll(text);

    expect(look.changes.map(({ read }) => read)).toContainEqual(expect.stringMatching(/is 300 on .*, unless /));
    expect(todayOf(look, FAULTS.hangs)).toBe('unknown');
  });

  it('does not count as read if its output was cut short', () => {
    const cut = GOOD.replace(/MaxMeta[\s\S]*/, '');

    expect(viewOf(lookAt(GOOD, GOOD, cut)).scope[1]).toBe('The figures hold only for the 2 hosts read.');
    expect(viewOf(lookAtAll(cut)).scope[1]).toMatch(/^No host was read, .* are unknown\.$/);
  });
});

describe('the fit', () => {
  it.each([
    ['no host was read', lookAt()],
    ['the heartbeat timeout is a placeholder', lookAtAll(GOOD.replace('seconds=60', 'seconds=?'))],
  ])('says nothing about hangs if %s', (_, { fit }) => {
    expect(fit?.verdict).toBe('unknown');
    expect(fit && fitSentences(fit).join(' ')).not.toMatch(/hang/);
  });

  it('claims no help that a shorter timeout would undo, even if Auto Scaling limits the outage', () => {
    const text = GOOD.replace('seconds=60', 'seconds=?').replace('1min 30s', '10s');
    const { group, around, ...rest } = readingOf(text, text, text);
    const targets = { ...TARGETS, path: '/hazelcast/health/node-state', deregistrationS: 10 };

    const look = firstLookOf({
      ...rest,
      group: { ...group, checkTypes: ['ELB'] },
      around: { ...around, targetGroups: known([targets]) },
    });

    expect(todayOf(look, FAULTS.hangs)).toBe(55);
    expect(look.fit?.helps).not.toContain(FAULTS.hangs);
  });

  it('credits no free setting that the audit could not check', () => {
    expect(lookAt().fit).toMatchObject({ helps: [], addsLittle: [FAULTS.dies] });
  });

  it.each([
    ['off', fromFile(GOOD).replace('rest=true', 'rest=false')],
    ['not in their file', fromFile(GOOD).replace('rest=true\n', '')],
    ['unread', NO_CONFIGURATION],
  ])('asks for the REST API of members that refused the client, if it is %s', (_, text) => {
    expect(lookAtAll(text).fit?.limits).toContainEqual(expect.stringContaining("it needs Hazelcast's REST API"));
  });

  it('does not ask for the REST API of members that accepted the client', () => {
    expect(lookAtAll(GOOD.replace('rest=true', 'rest=false')).fit?.limits).toEqual([]);
  });
});
