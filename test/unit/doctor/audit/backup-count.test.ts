import { describe, expect, it } from 'vitest';
import { backupReadingOf } from '../../../../src/doctor/audit/backup-count.ts';
import { readHostText } from '../../../../src/doctor/audit/host-text.ts';

const member = (...maps: readonly string[]): string =>
  ['configuration=member', ...maps.map((map) => `map=${map}`), 'done'].join('\n');

/** The count, or why it is unknown. `null` stands for a host that did not answer. */
const read = (outputs: readonly (string | null)[], maps: readonly string[] | null): number | string => {
  const hosts = outputs.flatMap((output, at) => (output === null ? [] : [readHostText(`i-${at}`, output)]));
  const reading = backupReadingOf(hosts, { ids: outputs.map((_, at) => `i-${at}`), maps, atMs: 0 });
  return reading.count ?? reading.why;
};

describe('the backup count of the hosts', () => {
  it.each([
    ['ignores asynchronous backups', member('web 0 2'), ['web'], 0],
    ['is that of the named maps', member('web 2 0', 'cache 0 0'), ['web'], 2],
    ['is the lowest of the named maps', member('web* 2 0', 'default 3 0'), ['web1', 'carts'], 2],
    ['is the default for a named map without a configuration', member('cache 2 0'), ['web'], 1],
    ['is the lowest of all maps if none is named', member('web 2 0', 'cache 0 0'), null, 0],
    ['ignores internal maps', member('default 2 0', '__jet.* 0 0', '__sql.catalog 0 0'), null, 2],
    ["includes Vert.x's maps", member('default 2 0', '__vertx.haInfo 1 0'), null, 1],
  ])('%s', (_, output, maps, count) => {
    expect(read([output, output], maps)).toBe(count);
  });

  it.each([
    ['members disagree', [member('default 1 0'), member('default 2 0')], /disagree \(1, 2\)/],
    ['a host is silent', [member('web 1 0'), null], /i-1 did not answer/],
    ['no member runs', ['failed: no JVM runs here'], /running configuration/],
    ['only a file was read', ['configuration=file\nmap=default 1 0\ndone'], /running configuration/],
    ['the configuration is not reported', ['java=17\ndone'], /running configuration/],
    ['the output was cut', ['configuration=member\nmap=a 1 0\nmap=b'], /could not be read/],
    ['an unconfigured map may hold the sessions', [member('web 2 0')], /sessions\.maps/],
    ['the JVM runs a second member', [`second=yes\n${member('?')}`], /second member/],
    ['the group is empty', [], /no member/],
  ])('is unknown if %s', (_, outputs, why) => {
    expect(read(outputs, null)).toMatch(why);
  });
});
