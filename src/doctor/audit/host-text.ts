/** Parses the output of the host document, which has one setting per line. */
import { unescape as percentDecoded } from 'node:querystring';
import type { HostFacts, MapFacts, ProtectionFacts, SizeLimit } from './facts.ts';

const MAP = /^([^\s?]+) (\d+) (\d+)(?: ([^\s?]+))?$/;
/** Settings that may occur on several lines. */
const REPEATED = ['map', 'size-limit', 'protection'];

/** Whether the script ran to its end, and SSM kept all that it printed. */
export const isComplete = (output: string): boolean => /^\s*(done\s*$|(failed|refused): )/m.test(output);

export const readHostText = (instanceId: string, output: string): HostFacts => {
  const all = output.split('\n').map((line) => line.trim());
  const isCut = !isComplete(output);
  // If SSM truncated the output, drop the "output truncated" marker that `GetCommandInvocation` appends, and the last
  // line, which may be incomplete.
  const lines = isCut ? all.filter((line) => !/output truncated/i.test(line)).slice(0, -1) : all;
  const pairs = lines.flatMap((line): readonly (readonly [string, string])[] => {
    const [, name, value] = /^([A-Za-z][\w.-]*)=(.*)$/.exec(line) ?? [];
    return name === undefined || value === undefined ? [] : [[name, value]];
  });
  const valuesOf = (wanted: string): readonly string[] =>
    pairs.flatMap(([name, value]) => (name === wanted ? [value] : []));
  const configuration = pairs.findIndex(([name]) => name === 'configuration');
  const mapLines = valuesOf('map');
  const maps = pairs.flatMap(([name, value], index) => {
    const [previous, limit = ''] = pairs[index - 1] ?? [];
    return name === 'map' ? mapOf(value, previous === 'size-limit' ? { sizeLimit: sizeLimitOf(limit) } : {}) : [];
  });
  return {
    instanceId,
    configured: configuration < 0 ? [] : pairs.slice(configuration + 1).map(([name]) => name),
    // The last occurrence wins, as with JVM flags.
    settings: Object.fromEntries(pairs.filter(([name]) => !REPEATED.includes(name))),
    maps,
    hasUnreadMaps: isCut || maps.length < mapLines.length || valuesOf('imports').length > 0,
    protections: valuesOf('protection').map(protectionOf),
    isCutShort: isCut && mapLines.length === 0,
    failure: lines.find((line) => /^(failed|refused): /.test(line)) ?? null,
  };
};

const mapOf = (text: string, limit: Pick<MapFacts, 'sizeLimit'>): readonly MapFacts[] => {
  const [, name, copies, spare, mergePolicy = ''] = MAP.exec(text) ?? [];
  if (name === undefined) return [];
  const syncBackups = Number(copies);
  return [{ name: nameOf(name), backups: syncBackups + Number(spare), syncBackups, mergePolicy, ...limit }];
};

const sizeLimitOf = (text: string): SizeLimit => {
  const [policy = '', size = '', store] = text.split(' ');
  return {
    policy: /^\w+$/.test(policy) ? policy : null,
    // Before 4.0, a heap size may have a unit.
    size: /^\d+[mg]?$/i.test(size) ? size : null,
    isStored: store === 'stored',
  };
};

const protectionOf = (text: string): ProtectionFacts => {
  const [name = '', members = ''] = text.split(' ');
  return { name: nameOf(name), members: /^\d+$/.test(members) ? Number(members) : null };
};

const ENTITIES: Readonly<Record<string, string>> = {
  amp: '&',
  lt: '<',
  gt: '>',
  quot: '"',
  apos: "'",
};

/**
 * Decodes a name that the host printed as the percent-encoded text of an XML attribute. Control characters are replaced
 * with `?`, because a host's output is not trusted.
 */
const nameOf = (encoded: string): string =>
  percentDecoded(encoded)
    .replace(/&(?:#(\d{1,5})|#x([\da-f]{1,4})|(\w+));/gi, (entity, decimal, hex, word) =>
      word === undefined
        ? String.fromCodePoint(decimal === undefined ? Number.parseInt(hex, 16) : Number(decimal))
        : (ENTITIES[word] ?? entity),
    )
    .replace(/\p{C}/gu, '?');
