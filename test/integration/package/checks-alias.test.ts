/** Roles that are meant for read-only checks must not be able to cause an action by invoking another function. */
import { expect, it } from 'vitest';
import { packaged } from '../../support/package/packaged.ts';
import { Template } from '../../support/package/template.ts';

const PROBERS = ['ProbeDashaLambdaFunction', 'ProbeDashbLambdaFunction'];

it("creates a function's invoke configurations one after the other, because Lambda can reject parallel updates", () => {
  const { resources } = new Template(packaged('three').out);
  const configurations = Object.entries(resources).filter(([, { Type }]) => Type === 'AWS::Lambda::EventInvokeConfig');
  const byFunction = Map.groupBy(configurations, ([, { Properties }]) => JSON.stringify(Properties['FunctionName']));
  const predecessorsOf = (id: string): readonly string[] =>
    [resources[id]?.DependsOn ?? []].flat().flatMap((before) => [before, ...predecessorsOf(before)]);

  const unordered = [...byFunction.values()].flatMap((same) => {
    const ids = same.map(([id]) => id);
    return ids.filter((id) =>
      ids.some((other) => id < other && !predecessorsOf(id).includes(other) && !predecessorsOf(other).includes(id)),
    );
  });

  expect(Math.max(...[...byFunction.values()].map(({ length }) => length))).toBe(3);
  expect(unordered).toEqual([]);
});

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
