/** Checks the first pages of the manual against what Quorate prints. `WRITE=1` regenerates their sample output. */
import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { tellPeople } from '../../../src/core/alerting/notifications.ts';
import type { Observation } from '../../../src/core/model/observation.ts';
import type { State } from '../../../src/core/model/state.ts';
import { DEFAULT_POLICY, type Policy } from '../../../src/core/policy.ts';
import { step } from '../../../src/core/step.ts';
import { HOME, versionOf } from '../../../src/deploy/home.ts';
import type { RecordedTick } from '../../../src/incidents/recording/format.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { writeMessage } from '../../../src/views/message.ts';
import { newFile, quorate } from '../../support/cli/cli.ts';
import { read } from './manual.ts';
import { expectShown } from './shown.ts';

describe('An incident', () => {
  const PAGE = 'docs/an-incident.md';
  const RECORDING = 'assets/demo/metaspace-zombie.jsonl.gz';
  const FLAGS = '--fleet api';
  const ticks: RecordedTick[] = [];
  let policy: Policy = DEFAULT_POLICY;

  beforeAll(async () => {
    for await (const entry of readRecording([readFileSync(RECORDING)])) {
      if (entry.type === 'header') policy = { ...policy, ...entry.policy };
      if (entry.type === 'tick') ticks.push(entry);
    }
  });

  const hasNotified = ({ verdict }: RecordedTick): boolean => verdict.notification !== undefined;

  const stateOf = ({ state }: RecordedTick): State => state as unknown as State;
  const nextOf = (tick: RecordedTick): RecordedTick => ticks[ticks.indexOf(tick) + 1]!;

  /**
   * A recording has no message texts, so this decides the tick's message again. A message also depends on the outcome
   * of the tick's actions, which is in the next tick's state.
   */
  const messageOf = (tick: RecordedTick): string => {
    const observation = tick.observation as unknown as Observation;
    const decision = step(policy, stateOf(tick), observation);
    const { told: _, ...settled } = stateOf(nextOf(tick));
    const { told } = stateOf(tick);
    const { summary, incident } = decision.state;
    const { message } = tellPeople({ ...settled, ...(told && { told }), summary: summary!, incident: incident! }, null);
    expect(message).toMatchObject(tick.verdict.notification!);
    const { subject, text } = writeMessage({ fleet: 'api' }, message!, FLAGS);
    return `${subject}\n\n${text}`;
  };

  it("shows the demo's timeline, without the conditions that a restart passes through", async () => {
    const { out } = await quorate('demo', 'metaspace-zombie', '--out', newFile());
    const [, timeline = ''] = out.split('\n\n');
    const events = timeline.split(/\n(?=\S)/).filter((each) => !/ (Dead|Starting|Unknown):| Cluster is /.test(each));

    expectShown(PAGE, 'timeline', events.join('\n'));
  });

  it('shows both messages, neither of which is a page', () => {
    const [first, last, ...others] = ticks.filter(hasNotified).map(messageOf);

    expect(others).toEqual([]);
    expect(`${first}${last}`).not.toContain('needs you');
    expectShown(PAGE, 'first message', first!);
    expectShown(PAGE, 'last message', last!);
  });
});

describe('Audit', () => {
  it('shows its table, and what a short heartbeat timeout would achieve', () => {
    const audit = read('test/unit/doctor/golden/first-look.txt');
    const [table = 'no table'] = /^Time until .*?(?=\n\n)/ms.exec(audit) ?? [];
    const [shortTimeout = 'no short timeout'] = /A heartbeat timeout of [^.]+\./.exec(audit) ?? [];

    expectShown('docs/audit.md', 'audit', `${table}\n\n${shortTimeout}`);
  });
});

describe('Getting started', () => {
  it("installs this version's tarball", () => {
    expect(read('docs/getting-started.md')).toContain(`/quorate-${versionOf(HOME)}.tgz`);
  });
});
