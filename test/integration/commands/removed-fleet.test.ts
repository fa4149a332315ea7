/** A fleets file that lacks a fleet of the deployed stack, as one from a second `init` folder does. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { textOfState } from '../../../src/controller/state-row.ts';
import type { State } from '../../../src/core/model/state.ts';
import { awsEnvironment } from '../../support/aws/listen.ts';
import { healthyGroup, STACK_FLEETS, startStubAccount, updatedStack } from '../../support/aws/stub-account.ts';
import { builtQuorate, newHome } from '../../support/cli/built.ts';
import { hung, inSync, play, withVictim } from '../../support/core/observations.ts';

const scheduleOf = (fleet: string) => ({
  Type: 'AWS::Scheduler::Schedule',
  Properties: { Description: `Quorate watches fleet ${fleet} (act)` },
});
const DEPLOYED = { Resources: { ScheduleApi: scheduleOf('api'), ScheduleWeb: scheduleOf('web') } };

interface Setup {
  /** The answer to the confirmation, on a terminal. */
  readonly typed?: string;
  /** The stored state of the fleet that would go. */
  readonly state?: State;
}

const deploy = async (flags: readonly string[], { typed, state }: Setup = {}) => {
  const group = healthyGroup();
  let isChanged = false;
  const { endpoint } = await startStubAccount((call) => {
    isChanged ||= ['UpdateStack', 'CreateChangeSet'].includes(call.action);
    if (state !== undefined && call.action === 'GetItem' && JSON.stringify(call.input).includes('"fleet#web"'))
      return { Item: { pk: { S: 'fleet#web' }, version: { N: '1' }, state: { S: textOfState(state) } } };
    return call.action === 'GetTemplate'
      ? { TemplateBody: JSON.stringify(DEPLOYED) }
      : (group(call) ?? updatedStack(call));
  });
  const home = newHome();
  writeFileSync(join(home, 'fleets.yml'), STACK_FLEETS);
  const environment = { ...awsEnvironment(endpoint), SLS_AWS_MONITORING_FREQUENCY: '10' };
  const typing = typed === undefined ? {} : { typing: { prompt: 'Type web to continue', answer: typed } };
  const { exit, prose } = await builtQuorate(['deploy', ...flags], { home, environment, ...typing });
  return { exit, prose, isChanged };
};

it('deploys nothing unless the fleet that would go is named', async () => {
  expect(await deploy(['--remove', 'api'])).toEqual({
    exit: 1,
    prose: expect.stringMatching(/nothing was deployed: stage staging would lose .* of web, .* --remove web/),
    isChanged: false,
  });
});

it('removes the fleet that is named', async () => {
  expect(await deploy(['--remove', 'web'])).toMatchObject({ exit: 0, isChanged: true });
});

it.each([
  ['web', { exit: 0, isChanged: true }],
  ['yes', { exit: 1, isChanged: false }],
])('asks for the name of the fleet on a terminal, and gets %s', async (typed, outcome) => {
  expect(await deploy([], { typed })).toEqual({ ...outcome, prose: expect.stringContaining('remove fleet web') });
});

describe('a fleet with an eviction', () => {
  /** The eviction began at the last tick, which was this long ago. */
  const evicting = (agoMs: number): State => {
    const untilMs = Date.now() - agoMs;
    const scenes = [
      { fromMs: untilMs - 90_000, scene: withVictim(inSync(1, 2, 3)) },
      { fromMs: untilMs - 15_000, scene: withVictim(hung) },
    ];
    return play(scenes, untilMs).find(({ state }) => state.evictions.length > 0)!.state;
  };

  it('is kept, although it is named', async () => {
    expect(await deploy(['--remove', 'web'], { state: evicting(0) })).toEqual({
      exit: 1,
      prose: expect.stringMatching(
        /put fleet web back .* an eviction of fleet web is under way.* then remove the fleet/,
      ),
      isChanged: false,
    });
  });

  it('is removed if no controller continues the eviction, which is listed as left', async () => {
    expect(await deploy(['--remove', 'web'], { state: evicting(3_600_000) })).toEqual({
      exit: 0,
      prose: expect.stringContaining('left fleet web: an eviction was not completed'),
      isChanged: true,
    });
  });
});
