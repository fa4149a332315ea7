/** Tests the memory parsers with responses recorded from real sources (test/fixtures/jvm-memory/README.md). */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { readJolokia } from '../../../../src/prober/memory/jolokia.ts';
import { readPrometheus } from '../../../../src/prober/memory/prometheus.ts';

const recorded = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/jvm-memory/${name}`, import.meta.url), 'utf8');
const METASPACE_MAX = 67_108_864;
const HEAP_MAX = 44_761_088;

describe('the recorded memory', () => {
  it.each([
    ['exporter-0.20.txt', readPrometheus, 15_878_672, 25_667_104],
    ['exporter-1.0.txt', readPrometheus, 14_710_080, 26_326_592],
    ['jolokia-1.7.json', readJolokia, 14_497_920, 25_365_264],
    ['jolokia-2.json', readJolokia, 14_533_440, 26_331_072],
  ] as const)('of %s is read', (name, read, metaspace, heap) => {
    expect(read(recorded(name))).toEqual({
      answer: 'ok',
      value: {
        metaspace: { usedBytes: metaspace, maxBytes: METASPACE_MAX },
        heapAfterGc: { usedBytes: heap, maxBytes: HEAP_MAX },
      },
    });
  });

  it.each([
    ['micrometer-g1-java17.txt', true],
    ['micrometer-g1-java25.txt', true],
    ['exporter-1.0-g1-java25.txt', undefined],
    ['opentelemetry-g1-java25.txt', undefined],
  ])('of %s has Metaspace and the old generation of G1', (name, hasGarbage) => {
    const read = readPrometheus(recorded(name));
    if (read.answer !== 'ok') throw new Error(`${name} was not read`);
    const { metaspace, heapAfterGc, g1Old } = read.value;
    const maxBytes = 128 * 1024 ** 2;
    expect(metaspace).toEqual({ usedBytes: expect.any(Number), maxBytes });
    expect(heapAfterGc?.hasGarbage).toBe(hasGarbage);
    for (const pool of [heapAfterGc, g1Old]) {
      expect(pool?.maxBytes).toBe(maxBytes);
      expect(pool?.usedBytes).toBeGreaterThan(0.42 * maxBytes);
    }
  });

  it('of OpenTelemetry shows classes being loaded and unloaded', () => {
    const page = recorded('opentelemetry-g1-java25.txt');
    expect(readPrometheus(page.replace(/(jvm_class_unloaded_total\{.*) 0\.0/, '$1 4000'))).toMatchObject({
      value: { metaspace: { hasGarbage: true } },
    });
  });

  it('of the lab is read, before its first collection', () => {
    expect(readPrometheus(recorded('lab.txt'))).toEqual({
      answer: 'ok',
      value: {
        metaspace: { usedBytes: 658_032, maxBytes: METASPACE_MAX },
        heapAfterGc: { usedBytes: 0, maxBytes: 111_869_952, hasGarbage: true },
      },
    });
  });

  it('of an unknown pool is an error', () => {
    expect(readJolokia(recorded('jolokia-404.json'))).toMatchObject({ cause: 'status' });
  });
});
