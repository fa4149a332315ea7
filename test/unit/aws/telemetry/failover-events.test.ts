/** The events that a failover publishes. */
import * as v from 'valibot';
import { describe, expect, it } from 'vitest';
import { EVENT_SCHEMAS } from '../../../../src/aws/telemetry/event-schemas.ts';
import { eventsOf } from '../../../../src/aws/telemetry/report-events.ts';
import type { TickReport } from '../../../../src/controller/ports.ts';
import type { Failover } from '../../../../src/core/model/stored/failover.ts';
import { FAILOVER, QUIET } from '../../../support/aws/reports.ts';

const during = (failoverBefore: Failover | null, failover: Failover | null): TickReport => ({
  ...QUIET,
  failoverBefore,
  failover,
});

const acted = (report: TickReport): TickReport => ({
  ...report,
  plan: {
    kind: 'act',
    acts: [
      { kind: 'scale', side: 'green', min: 3, desired: 3 },
      { kind: 'deregister', target: { instanceId: 'i-c', address: '10.0.3.4' } },
    ],
    lastLook: false,
    reason: 'failover',
    nextCheckAtMs: 0,
  },
  outcome: {
    kind: 'acted',
    confirmed: false,
    outcomes: (['done', 'skipped'] as const).map((outcome) => ({
      kind: 'scale',
      startedAtMs: 0,
      finishedAtMs: 1,
      outcome,
      detail: 'as asked',
      commandId: null,
      instanceId: null,
      fence: null,
      hosts: [],
    })),
  },
});

const WORD = {
  job: 9,
  beat: 40,
  phase: 'ended',
  passes: 2,
  lagMs: 0,
  moved: 1_000,
  expired: 3,
  unreachable: 2,
  conflicts: 1,
  detail: 'done',
} as const;

const TURNED: Failover = {
  ...FAILOVER,
  phase: 'undo',
  undoneFor: 'it does not form',
  abortedFor: null,
  isSwitchAsked: false,
};

const REPORTS: Readonly<Record<string, TickReport>> = {
  begun: during(null, FAILOVER),
  acting: acted(during(FAILOVER, FAILOVER)),
  'about to switch': during(FAILOVER, { ...FAILOVER, phase: 'switch' }),
  switching: during({ ...FAILOVER, phase: 'switch' }, { ...FAILOVER, phase: 'switch' }),
  'about to switch with sessions': {
    ...during(FAILOVER, { ...FAILOVER, phase: 'switch' }),
    carried: { ...WORD, phase: 'level', unreachable: 0 },
  },
  'about to switch over as planned': {
    ...during(FAILOVER, { ...FAILOVER, phase: 'switch', begunBy: 'order', isPlanned: true }),
    carried: { ...WORD, phase: 'level', unreachable: 0 },
  },
  'about to switch with some': {
    ...during(FAILOVER, { ...FAILOVER, phase: 'switch' }),
    carried: { ...WORD, phase: 'level' },
  },
  "about to switch with another job's word": {
    ...during(FAILOVER, { ...FAILOVER, phase: 'switch' }),
    carried: { ...WORD, job: 8, unreachable: 0 },
  },
  switched: {
    ...during({ ...FAILOVER, phase: 'switch' }, { ...FAILOVER, phase: 'drain' }),
    carried: { ...WORD, phase: 'level', unreachable: 0 },
  },
  'about to switch with what the vault had': {
    ...during(FAILOVER, {
      ...FAILOVER,
      phase: 'switch',
      changed: [{ what: 'courier', job: 9, isRestoring: true }],
    }),
    carried: { ...WORD, phase: 'level', unreachable: 0 },
  },
  'turned back': during(FAILOVER, TURNED),
  over: { ...during({ ...FAILOVER, phase: 'retire' }, null), carried: WORD },
  undone: during(TURNED, null),
  'on its way back': during(
    { ...FAILOVER, phase: 'drain' },
    { ...FAILOVER, fence: 10, phase: 'copy', because: 'aborted by ops' },
  ),
};

const eventsFor = (name: keyof typeof REPORTS) => {
  const report = REPORTS[name];
  if (report === undefined) throw new Error(`no report ${name}`);
  return eventsOf(report, []);
};

describe('a failover', () => {
  it('is reported before any action, with the expected loss', () => {
    expect(eventsFor('begun')).toMatchObject([
      {
        name: 'FailoverStarted',
        detail: { fence: 9, begunBy: 'loss', expected: 'about 33 % of the sessions' },
      },
      { name: 'FailoverStepped', detail: { phase: 'launch', act: null } },
    ]);
  });

  it('reports each action, whatever its target', () => {
    expect(eventsFor('acting')).toMatchObject([
      {
        name: 'FailoverStepped',
        detail: { act: 'scale', side: 'green', instanceId: null, outcome: 'done' },
      },
      {
        name: 'FailoverStepped',
        detail: { act: 'deregister', side: null, instanceId: 'i-c', outcome: 'skipped' },
      },
    ]);
  });

  it('reports each phase, and the reason for a rollback', () => {
    expect(eventsFor('about to switch')).toMatchObject([
      { detail: { phase: 'switch', act: null } },
      { name: 'UsersMoving' },
    ]);
    expect(eventsFor('turned back')).toMatchObject([{ detail: { phase: 'undo', detail: 'it does not form' } }]);
    expect(eventsOf(during(FAILOVER, FAILOVER), [])).toEqual([]);
  });

  it('announces once each the coming switch, who is logged out, and the completed switch', () => {
    const announced = (name: keyof typeof REPORTS) => eventsFor(name).slice(1);
    const from = { fleet: 'shop', fence: 9, from: 'blue', to: 'green', atMs: QUIET.atMs };
    expect(announced('about to switch')).toMatchObject([
      { name: 'UsersMoving', detail: { ...from, loggedOut: 'everybody', sessions: null } },
    ]);
    expect(announced('about to switch over as planned')).toMatchObject([
      { detail: { ...from, loggedOut: 'nobody', sessions: { moved: 1_000, unreachable: 0 } } },
    ]);
    // The failed members may have held both copies of some sessions.
    expect(announced('about to switch with sessions')).toMatchObject([
      { detail: { ...from, loggedOut: 'some', isUncertain: true, sessions: { unreachable: 0 } } },
    ]);
    expect(announced('about to switch with some')).toMatchObject([
      { detail: { ...from, loggedOut: 'some', sessions: { unreachable: 2 } } },
    ]);
    expect(announced('about to switch with what the vault had')).toMatchObject([
      { detail: { ...from, loggedOut: 'some', sessions: { unreachable: 0 } } },
    ]);
    expect(announced("about to switch with another job's word")).toMatchObject([
      { detail: { loggedOut: 'everybody', sessions: null } },
    ]);
    expect(eventsFor('switching')).toEqual([]);
    expect(announced('switched')).toMatchObject([
      { name: 'UsersMoved', detail: { ...from, loggedOut: 'some', isUncertain: true } },
    ]);
  });

  it('ends with the outcome for the sessions', () => {
    expect(eventsFor('over')).toMatchObject([
      {
        name: 'FailoverEnded',
        detail: {
          ended: 'completed',
          tookMs: 60_000,
          sessions: { moved: 1_000, expired: 3, unreachable: 2, conflicts: 1 },
        },
      },
    ]);
  });

  it('ends rolled back, with the reason, and omits sessions that it did not copy', () => {
    expect(eventsFor('undone')).toMatchObject([
      {
        name: 'FailoverEnded',
        detail: { ended: 'undone', because: 'it does not form', sessions: null },
      },
    ]);
  });

  it('that is aborted after the switch ends, and the failback begins', () => {
    expect(eventsFor('on its way back')).toMatchObject([
      { name: 'FailoverStarted', detail: { fence: 10, because: 'aborted by ops' } },
      { name: 'FailoverStepped', detail: { fence: 10, phase: 'copy' } },
      { name: 'FailoverEnded', detail: { fence: 9, ended: 'undone' } },
    ]);
  });

  it.each(Object.keys(REPORTS))('%s: the events fit their schemas', (name) => {
    const misfits = eventsFor(name).filter(({ name: of, detail }) => !v.is(EVENT_SCHEMAS[of], detail));
    expect(misfits).toEqual([]);
  });
});
