/** The commands for a fleet with quarantined members. The mock functions answer from a simulated cluster. */

import { readFileSync, writeFileSync } from 'node:fs';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { handleCommand } from '../../../src/api/command.ts';
import { answerQuery } from '../../../src/api/query.ts';
import { mapStoreOn } from '../../../src/cli/operate/map-store.ts';
import { leftovers, reasonToKeep } from '../../../src/cli/setup/removal.ts';
import type { GlobalOptions } from '../../../src/cli/shared/options.ts';
import type { Watchable } from '../../../src/controller/evaluate-once.ts';
import { quarantinesOf, withQuarantines } from '../../../src/core/model/quarantines.ts';
import type { State } from '../../../src/core/model/state.ts';
import { readHostText } from '../../../src/doctor/audit/host-text.ts';
import { createRecorder } from '../../../src/incidents/recording/recorder.ts';
import { systemClock } from '../../../src/system/clock.ts';
import { mergedEntries } from '../../../src/text/actions.ts';
import { type CommandsReport, commandsReportOf } from '../../../src/views/commands.ts';
import { statusOf } from '../../../src/views/status.ts';
import { statusReport } from '../../../src/views/status-report.ts';
import { command, processFault } from '../../simulation/stories/faults.ts';
import { story } from '../../simulation/stories/story.ts';
import { drive, type Script } from '../../simulation/world/drive.ts';
import type { Trouble } from '../../simulation/world/faults.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import { newFile, watched } from '../../support/cli/cli.ts';
import { type Answer, type Asked, startFunctions } from '../../support/cli/functions.ts';
import { useTranscript } from '../../support/cli/transcript.ts';
import { T0 } from '../../support/core/observations.ts';

let nowMs = T0;
const { quorate, quorateAsked, heading, transcript } = useTranscript({
  nowMs: () => nowMs,
  sleep: async () => await Promise.resolve(),
});

const PAUSES = [2, 3].map((n) => processFault({ kind: 'pause', lastsMs: 320_000 })(n, 0));
const WHY = ['--reason', 'decided'] as const;

/** Two of three members are paused. The cluster stays as the story leaves it, for queries. */
const play = async (seconds: number, more: readonly Trouble[] = [], fleet: Partial<Script> = {}) => {
  const segments: Uint8Array[] = [];
  const rows: State[] = [];
  let ports: Watchable['deps'] | undefined;
  const adapt: Script['adapt'] = (deps, stage) => {
    ports = deps;
    const recorder = createRecorder({
      fleet: 'api',
      clock: { nowMs: () => deps.clock.nowMs(), sleep: systemClock.sleep.bind(systemClock) },
      writer: { put: async (_, bytes) => void segments.push(await Promise.resolve(bytes)) },
      calmTicks: 'all',
      readOutput: async () => await Promise.resolve({ output: '' }),
      warn: () => undefined,
    });
    const report: typeof deps.reporter.report = async (...args) => {
      if (stage.state) rows.push(stage.state);
      await deps.reporter.report(...args);
    };
    return { ...deps, recorder, reporter: { ...deps.reporter, report } };
  };
  const settings = { heartbeatMs: 60_000, failover: 'tell', calmMs: Infinity, adapt, ...fleet } as const;
  const played = await drive(story('two of three pause', seconds / 60, settings, [...PAUSES, ...more]).script);
  const fleets = [{ name: 'api', policy: played.truth.policy, sessions: null, deps: ports! }];
  const recording = newFile();
  writeFileSync(recording, Buffer.concat(segments));
  return { ...played, state: played.state!, endMs: played.truth.nowMs, fleets, rows, recording };
};
type Story = Awaited<ReturnType<typeof play>>;

/** What the hosts print. `null`: SSM denies the command. */
let hostOutput: string | null = null;
const hostSays = (text: string | null): void => {
  hostOutput = text;
};

const answerOfSsm = (event: Asked['event']): Answer => {
  if (hostOutput === null) return { status: 400, code: 'AccessDeniedException', message: 'not authorized' };
  if ('DocumentName' in event) return { returns: { Command: { CommandId: 'c-1' } } };
  const invocation = { CommandId: 'c-1', Status: 'Success', CommandPlugins: [{ Output: hostOutput }] };
  const members = held.state.sides.blue.core.slice(0, 2);
  return { returns: { CommandInvocations: members.map((InstanceId) => ({ ...invocation, InstanceId })) } };
};

/** @param polls the states that a command sees while it waits */
const serve = async ({ fleets, endMs }: Story, polls: CommandsReport[] = []) => {
  nowMs = endMs;
  return await startFunctions(async ({ functionName, event }): Promise<Answer> => {
    if (functionName === '') return answerOfSsm(event);
    if (functionName.endsWith('-command'))
      return { returns: { ok: true, answer: 'accepted', requestId: 'r', message: `${String(event['kind'])} begun` } };
    return {
      returns: event['kind'] === 'orders' ? { ok: true, report: polls.shift() } : await answerQuery(event, fleets),
    };
  });
};

const storeOf = async ({ state, endMs }: Story): Promise<readonly string[]> => {
  nowMs = endMs;
  return ['--store', await watched(state)];
};

const NO_STORE = 'configuration=member\nmap=sessions 1 0\ndone';

let held: Story;
let released: Story;
let id: string;
beforeAll(async () => {
  held = await play(420);
  released = await play(720, [command('release')(400, 2)]);
  id = quarantinesOf(held.state)[0]!.instanceId;
}, 120_000);

/** The polls of a command with the request id `r`, from its acceptance on. */
const pollsOfRelease = (): CommandsReport[] =>
  released.rows
    .filter(({ orders }) => orders.length > 0)
    .map((state) => ({ ...state, orders: state.orders.map((each) => ({ ...each, id: 'r' })) }))
    .map((state) => commandsReportOf('api', { ...released.store.row('api'), state, orders: [] }))
    .filter(
      (each, at, all) =>
        JSON.stringify(each.quarantines) !== JSON.stringify(all[at - 1]?.quarantines) || at === all.length - 1,
    )
    .map((each) => ({ ...each, lastTickMs: nowMs }));

describe('a fleet whose successors serve', () => {
  it('is healthy, and lists each quarantine with its two ends', async () => {
    const store = await storeOf(held);
    const { exit, out } = await quorate('status', ...store);

    expect(exit).toBe(0);
    expect(out).not.toMatch(/nothing (for you )?to do/);
    await expect(transcript()).toMatchFileSnapshot('golden/quarantine/status.txt');
    expect(JSON.parse((await quorate('status', '--json', ...store)).out).quarantines[0]).toMatchObject({
      instanceId: id,
      phase: 'held',
      lostPercent: expect.any(Number),
      commands: { evict: `evict ${id} --reason "..."`, release: `release ${id} --dry-run` },
    });
  });

  it('is probed and explained without the instances in Standby', async () => {
    await serve(held);
    const exits = [];
    for (const args of [['plan'], ['explain', id], ['probe', id], ['restart', id, '--dry-run']])
      exits.push((await quorate(...args)).exit);

    await expect(transcript()).toMatchFileSnapshot('golden/quarantine/queries.txt');
    expect(exits).toEqual([0, 1, 1, 1]);
    expect([(await quorate('probe')).exit, (await quorate('explain')).exit]).toEqual([0, 0]);
  });

  it('is not safe to take a member from during a release', () => {
    const state = released.rows.findLast((each) => quarantinesOf(each).some(({ phase }) => phase === 'merge'))!;
    const status = statusOf('api', { ...released.store.row('api'), state }, state.sides.blue.lastTickMs);

    expect(statusReport(status).readiness.verdict).toBe('unhealthy');
  });
});

describe('quorate release', () => {
  it('previews its price', async () => {
    await serve(held);
    heading('no MapStore');
    hostSays(NO_STORE);
    await quorate('release', id, '--dry-run');
    heading('the hosts cannot be read');
    hostSays(null);
    await quorate('release', id, '--dry-run');
    heading('a MapStore');
    hostSays(`map-store=users\n${NO_STORE}`);
    await quorate('release', id, '--dry-run');
    heading('a healthy member');
    await quorate('release', held.state.sides.blue.core[0]!, '--dry-run');

    await expect(transcript()).toMatchFileSnapshot('golden/quarantine/release-dry-run.txt');
  });

  it('states the price, and follows the release to its end', async () => {
    nowMs = held.endMs;
    const asked = await serve(held, pollsOfRelease());
    hostSays(null);
    const { exit } = await quorateAsked(id, 'release', id, ...WHY, '--request-id', 'r');

    await expect(transcript()).toMatchFileSnapshot('golden/quarantine/release.txt');
    expect(exit).toBe(0);
    expect(asked.map(({ event }) => event)).toContainEqual(
      expect.objectContaining({ kind: 'release', requestId: 'r' }),
    );
  });

  it.each([[[]], [['--request-id', 'r']]])('sends nothing if a map has a MapStore, with --yes %j', async (more) => {
    const asked = await serve(held);
    hostSays(`map-store=users\n${NO_STORE}`);
    const { exit, error } = await quorate('release', id, ...WHY, '--yes', ...more);

    expect([exit, error]).toEqual([1, expect.stringContaining('refused: the map users has a MapStore')]);
    expect(asked.filter(({ functionName }) => functionName.endsWith('-command'))).toEqual([]);
  });

  it('says so if the deployed version is too old', async () => {
    const message = "the request's kind is not status | plan";
    await startFunctions(() => ({ returns: { ok: false, why: 'wrong', message } }));

    expect((await quorate('release', id, '--dry-run')).error).toContain('deploy this one first');
  });

  it.each([
    ['configuration=file\nmap=sessions 1 0\ndone', 'unknown'],
    ['configuration=file\nmap-store=users\ndone', 'found'],
    ['configuration=member\nsecond=yes\nmap=?\ndone', 'unknown'],
    ['configuration=member\nmap=sessions 1 0\nmap=nex', 'unknown'],
    ['failed: nothing listens on port 5701', 'unknown'],
    [NO_STORE, 'none'],
  ])('takes %j for a MapStore that is %s', (text, state) => {
    expect(mapStoreOn([readHostText('i-1', text)]).state).toBe(state);
  });
});

describe('giving the entries up', () => {
  it('evict says what is lost', async () => {
    await serve(held);
    await quorate('evict', id, '--dry-run');
    await quorateAsked('no', 'evict', id, ...WHY);

    await expect(transcript()).toMatchFileSnapshot('golden/quarantine/evict.txt');
  });

  it('retire names the quarantined members of the old group', async () => {
    const [first, ...others] = quarantinesOf(held.state);
    const state = withQuarantines(held.state, [{ ...first!, side: 'green' }, ...others]);
    const report = statusReport(statusOf('api', { ...held.store.row('api'), state }, held.endMs));
    await startFunctions(() => ({ returns: { ok: true, report } }));
    const { error } = await quorateAsked('no', 'retire', ...WHY);

    expect(error.replaceAll(/\s+/g, ' ')).toContain(`only its quarantined members hold: ${id}.`);
  });

  it('the function takes a command for an instance in Standby', async () => {
    const { fleets, truth, store } = await play(300);
    const request = { kind: 'release', fleet: 'api', instanceId: id, reason: 'decided', by: 'ops', requestId: 'r' };
    const untilMs = truth.nowMs;
    await handleCommand(request, fleets, { id: 'command-1', untilMs });

    expect(store.row('api').orders).toMatchObject([{ kind: 'release', instanceId: id }]);
  }, 60_000);
});

describe('afterwards', () => {
  it('remove lists the quarantines that it leaves behind', () => {
    expect(leftovers(FLEET, held.state)).toContainEqual(expect.stringContaining(`${id} is in quarantine`));
  });

  it('deploy removes no fleet with a quarantine, unless nothing would end that anyway', () => {
    const options = { stage: 'prod', given: {}, fleets: 'fleets.yml' } as GlobalOptions;
    const status = { fleet: 'api', nowMs: held.truth.nowMs, state: held.state, pause: null, lease: null, orders: [] };

    expect(reasonToKeep(status, options)).toMatch(new RegExp(`^put fleet api back .* the quarantine of .*${id}`));
    expect(reasonToKeep({ ...status, nowMs: status.nowMs + 3_600_000 }, options)).toBeNull();
  });

  it('history lists the quarantines and the release', async () => {
    vi.stubEnv('TZ', 'UTC');
    const incident = released.rows.findLast((each) => each.incident !== undefined)!.incident!;
    const entries = mergedEntries(released.rows.flatMap(({ actionLog }) => actionLog?.entries ?? []));
    const actionLog = { ...released.state.actionLog!, entries };
    await quorate('history', ...(await storeOf({ ...released, state: { ...released.state, incident, actionLog } })));

    await expect(transcript()).toMatchFileSnapshot('golden/quarantine/history.txt');
  });

  it('the report calls no quarantine an eviction', async () => {
    const file = newFile();
    await quorate('report', held.recording, '--format', 'markdown', '--out', file);
    const [summary = ''] = readFileSync(file, 'utf8').split('\n## Timeline');

    await expect(summary).toMatchFileSnapshot('golden/quarantine/report.txt');
    expect(summary).not.toMatch(/Quorate evicted|\| Evicted|removed/);
  });
});

it('plan prints no commands in shadow mode where Quorate would quarantine', async () => {
  const shadow = await play(100, [], { policy: { mode: 'shadow' } });
  const cli = {
    checks: () => [],
    commandsOf: async () => await Promise.resolve({ ok: true, value: ['aws'] } as const),
  };
  await serve({ ...shadow, fleets: shadow.fleets.map((each) => ({ ...each, deps: { ...each.deps, cli } })) });
  await quorate('plan');

  await expect(transcript()).toMatchFileSnapshot('golden/quarantine/shadow-plan.txt');
}, 60_000);
