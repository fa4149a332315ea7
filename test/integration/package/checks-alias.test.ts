/** Roles that are meant for read-only checks must not be able to cause an action by invoking another function. */
import { expect, it } from 'vitest';
import { packaged } from '../../support/package/packaged.ts';
import { Template } from '../../support/package/template.ts';

const PROBERS = ['ProbeDashaLambdaFunction', 'ProbeDashbLambdaFunction'];

it.each([
  ['QueryRole', ['CourierChecksAlias', ...PROBERS]],
  ['DoctorRole', ['CommandChecksAlias', 'CourierChecksAlias', ...PROBERS]],
  [
    'SchedulerRole',
    [
      'AlarmChecksAlias',
      'CommandChecksAlias',
      'CourierChecksAlias',
      'DoctorChecksAlias',
      'PauseChecksAlias',
      'QueryLambdaFunction',
      'ScheduleLambdaFunction',
    ],
  ],
])('%s invokes only what it needs', (role, expected) => {
  const invoked = new Template(packaged('three').out)
    .statementsOf(role)
    .filter(({ Action }) => [Action].flat().includes('lambda:InvokeFunction'))
    .flatMap(({ Resource }) => [Resource].flat())
    .map((each) => /\w+(Alias|Function)/.exec(JSON.stringify(each))?.[0]);

  expect(new Set(invoked)).toEqual(new Set(expected));
});
