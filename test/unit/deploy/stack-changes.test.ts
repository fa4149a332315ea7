import { expect, it } from 'vitest';
import { dryRunLines } from '../../../src/cli/setup/dry-run-lines.ts';
import { readFleetsFile } from '../../../src/config/read-fleets.ts';
import { type StackVersion, stackChanges } from '../../../src/deploy/stack-changes.ts';
import { newFile } from '../../support/cli/cli.ts';

const stackOf = (Type: string, Properties = {}, Metadata = {}): StackVersion => ({
  resources: { One: { Type, Properties, Metadata } },
  tags: {},
});

const withProfile = (profile: string): StackVersion => {
  const fleet = `{ group: api, networks: [10.0.0.0/16], member: { service: api.service }, profile: ${profile} }`;
  const settings = JSON.stringify(readFleetsFile(newFile(`fleets: { api: ${fleet} }`))[0]);
  return stackOf('AWS::Scheduler::Schedule', {}, { fleet: 'api', settings });
};

const linesOf = (before: StackVersion, after: StackVersion): readonly string[] =>
  dryRunLines({ isNew: false, ...stackChanges(before, after) }, 'prod');

it('shows the settings that another profile changes', () => {
  expect(linesOf(withProfile('balanced'), withProfile('balanced'))).toContain('Settings: no change');
  expect(linesOf(withProfile('balanced'), withProfile('eager'))).toContain('  api.policy.silenceTolerance: 10s -> 4s');
});

it('does not take the settings of an earlier version for unchanged', () => {
  const earlier = stackOf('AWS::Scheduler::Schedule', {}, { fleet: 'api' });

  expect(linesOf(earlier, withProfile('eager'))).toContainEqual(expect.stringMatching(/^Settings: not compared/));
});

it('shows a joined ARN as one value', () => {
  const Resource = { 'Fn::Join': [':', ['arn', { Ref: 'AWS::Partition' }, 'sns:topic']] };
  const role = stackOf('AWS::IAM::Role', { Statement: [{ Effect: 'Allow', Action: 'sns:Publish', Resource }] });

  expect(linesOf(stackOf('AWS::IAM::Role'), role)).toContain(
    `  + One: Allow sns:Publish on arn:\${AWS::Partition}:sns:topic`,
  );
});

it('leads with a summary, and with the fleet that would go', () => {
  const deployed = stackOf('AWS::Scheduler::Schedule', { Description: 'Quorate watches fleet web (act)' });

  expect(linesOf(deployed, { resources: {}, tags: {} }).slice(1, 6)).toEqual([
    'warning  it would stop watching web, which needs a confirmation or --remove',
    'summary  modes: web.mode: act -> (none)',
    '         other settings: no change',
    '         permissions: no change',
    '         resources: 1 removed',
  ]);
});
