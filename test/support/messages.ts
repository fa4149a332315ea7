/** Scenes and helpers for tests of what operators are told. */
import type { TickReport } from '../../src/controller/ports.ts';
import { writeMessage } from '../../src/views/message.ts';
import { hung, instance, type Scene, T0, withVictim, works } from './core/observations.ts';

export const HUNG = withVictim(hung);

/** Two of three members hang, and the load balancer confirms it. */
export const LOST: Scene = {
  sights: { 1: works(1, 2, 3), 2: hung, 3: hung },
  instances: [1, 2, 3].map((n) => instance(n, { target: n === 1 ? 'healthy' : 'unhealthy' })),
};

/** The messages of the reports. `afterMs` counts from a fault that begins 20 s into the run. */
export const messagesIn = (reports: readonly TickReport[]) =>
  reports.flatMap((report) => {
    const { message, atMs } = report;
    if (message === undefined) return [];
    return [{ afterMs: atMs - T0 - 20_000, moment: message.moment, ...writeMessage(report, message, '--fleet api') }];
  });
