/** A fleets file that lacks a fleet of the deployed stack, as one from a second `init` folder does. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { awsEnvironment } from '../../support/aws/listen.ts';
import { healthyGroup, STACK_FLEETS, startStubAccount, updatedStack } from '../../support/aws/stub-account.ts';
import { builtQuorate, newHome } from '../../support/cli/built.ts';

const scheduleOf = (fleet: string) => ({
  Type: 'AWS::Scheduler::Schedule',
  Properties: { Description: `Quorate watches fleet ${fleet} (act)` },
});
const DEPLOYED = { Resources: { ScheduleApi: scheduleOf('api'), ScheduleWeb: scheduleOf('web') } };

const deploy = async (...flags: readonly string[]) => {
  const group = healthyGroup();
  let isChanged = false;
  const { endpoint } = await startStubAccount((call) => {
    isChanged ||= ['UpdateStack', 'CreateChangeSet'].includes(call.action);
    return call.action === 'GetTemplate'
      ? { TemplateBody: JSON.stringify(DEPLOYED) }
      : (group(call) ?? updatedStack(call));
  });
  const home = newHome();
  writeFileSync(join(home, 'fleets.yml'), STACK_FLEETS);
  const environment = { ...awsEnvironment(endpoint), SLS_AWS_MONITORING_FREQUENCY: '10' };
  const { exit, prose } = await builtQuorate(['deploy', ...flags], { home, environment });
  return { exit, prose, isChanged };
};

it('deploys nothing unless the fleet that would go is named', async () => {
  expect(await deploy('--remove', 'api')).toEqual({
    exit: 1,
    prose: expect.stringMatching(/nothing was deployed: stage staging would lose .* of web, .* --remove web/),
    isChanged: false,
  });
});

it('removes the fleet that is named', async () => {
  expect(await deploy('--remove', 'web')).toMatchObject({ exit: 0, isChanged: true });
});
