/** Tests which member port the controller puts in a host command, using state produced by the real decision code. */
import { expect, it } from 'vitest';
import { withReachedPort } from '../../../src/controller/reached-port.ts';
import type { HostQuery } from '../../../src/core/model/actions.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import * as w from '../../support/core/observations.ts';

const target = { instanceId: w.idOf(3), address: w.addressOf(3), uuid: '' };
const ASK: HostQuery = { kind: 'ask', target };

const portAfter = (port: number | undefined, later: ProbeResponses): number | undefined => {
  const before = { ...w.HEALTHY_THREE.sights[3]!, ...(port !== undefined && { port }) };
  const story = [
    { fromMs: w.T0 - 20_000, scene: w.withVictim(before) },
    { fromMs: w.T0, scene: w.withVictim(later) },
  ];
  return withReachedPort(ASK, w.play(story, w.T0 + 3_000).at(-1)!.state).port;
};

it('is the moved port on which a hung member last answered', () => {
  expect(portAfter(5703, w.hung)).toBe(5703);
});

it('equals member.port if the member has not moved', () => {
  expect(portAfter(undefined, w.hung)).toBe(0);
});

it('is absent once the process has ended, because another one may take the port', () => {
  expect(portAfter(5703, w.killed)).toBeUndefined();
});
