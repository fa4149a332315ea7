import { describe, expect, it } from 'vitest';
import { deploymentLocationOf, isStale, watchUntilMs } from '../../../src/controller/invocation.ts';
import { T0 } from '../../support/core/observations.ts';

describe('an invocation', () => {
  it('parses its ARN, with or without an alias', () => {
    const arn = 'arn:aws:lambda:eu-west-1:111122223333:function:quorate-test-alarm';
    const place = { account: '111122223333', region: 'eu-west-1', prefix: 'quorate-test' };

    expect([deploymentLocationOf(arn), deploymentLocationOf(`${arn}:live`)]).toEqual([place, place]);
  });

  it('still starts when its schedule fired in the last second of its minute', () => {
    expect([isStale(T0 + 75_000, T0), isStale(T0 + 121_000, T0)]).toEqual([false, true]);
  });

  it('watches for two minutes, and leaves time for the last tick', () => {
    expect([watchUntilMs(T0, 150_000), watchUntilMs(T0, 90_000)]).toEqual([T0 + 120_000, T0 + 70_000]);
  });
});
