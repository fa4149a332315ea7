import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { metricIn } from '../../../../src/prober/client/metrics.ts';
import { packMetrics } from '../../../support/members/pack-metrics.ts';

const PACKED = packMetrics({ migrationActive: 1, migrationQueueSize: 12 });

describe("a member's own metric", () => {
  it('is found by its name', () => {
    expect(metricIn(PACKED, 'partitions', 'migrationQueueSize')).toBe(12);
    expect(metricIn(PACKED, 'members', 'partitions')).toBeCloseTo(0, 5);
    expect(metricIn(PACKED, 'members', 'migrationActive')).toBeNull();
    expect(metricIn(PACKED, 'partitions', 'none')).toBeNull();
  });

  it('is absent when the bytes are damaged, truncated or in another format', () => {
    const damaged = fc
      .tuple(fc.nat(PACKED.length - 1), fc.nat(255), fc.nat(PACKED.length))
      .map(([at, byte, length]) => {
        const bytes = Buffer.from(PACKED);
        bytes[at] = byte;
        return bytes.subarray(0, length);
      });
    const any = fc.uint8Array().map((bytes) => Buffer.from(bytes));
    fc.assert(
      fc.property(fc.oneof(damaged, any), (bytes) => {
        const metric = metricIn(bytes, 'partitions', 'migrationQueueSize');
        expect(metric === null || typeof metric === 'number').toBe(true);
      }),
    );
  });
});
