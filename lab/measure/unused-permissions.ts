/** Finds IAM permissions that the template grants but no scenario uses. */
import type { ScenarioResult } from './result.ts';

/** Permissions, or whole policies by name, that no scenario uses, with the reason why they are granted anyway. */
const UNPLAYED: Readonly<Record<string, string>> = {
  query: 'people ask by hand; test/integration/aws/refusals.test.ts asks everything, and judges its rights as here',
  doctor: 'once a day, or asked by people; test/integration/aws/doctor.test.ts plays it',
  'stack/SeeConnections events:DescribeConnection':
    'doctor runs in no scenario with a pager; test/integration/aws/doctor.test.ts plays it',
  'watch/HoldStill autoscaling:SetInstanceHealth':
    'a member that was marked unhealthy before the suspension; lab/test/emulator/standby-permissions.test.ts calls it',
  'watch/Replace autoscaling:SetDesiredCapacity':
    'the undo of a graceful replacement whose spare never came; lab/test/emulator/permissions.test.ts calls it',
  audit: 'once a day; lab/test/emulator/permissions.test.ts plays it',
  resume: 'a controller that is gone for good; lab/test/emulator/permissions.test.ts plays that',
  'carry/Keep0 s3:DeleteObject':
    'the third generation makes the first one too many; test/integration/aws/snapshots.test.ts calls it',
  'invoke/Undelivered sqs:SendMessage': 'the scheduler of the lab loses no tick',
  'people/Forward sns:Publish': "the lab delivers events to a topic without checking the rule's role",
};

type Played = Pick<ScenarioResult, 'rights'>;

/**
 * @param unplayed reasons by permission or policy. An entry that is used after all, or no longer granted, is reported.
 * @returns a description of each problem; empty when every permission is needed
 */
export const unusedPermissions = (
  results: readonly Played[],
  unplayed: Readonly<Record<string, string>> = UNPLAYED,
): readonly string[] => {
  const all = (kind: 'granted' | 'used'): readonly string[] => [
    ...new Set(results.flatMap(({ rights }) => rights?.[kind] ?? [])),
  ];
  const granted = all('granted');
  const used = new Set(all('used'));
  // With the controller off, nothing is deployed, so there is nothing to check.
  if (granted.length === 0) return [];
  const excused = Object.keys(unplayed).map((name) => ({
    name,
    rights: granted.filter((right) => right === name || right.startsWith(`${name}/`)),
  }));
  const isExcused = (right: string): boolean => excused.some(({ rights }) => rights.includes(right));
  const surplus = granted.filter((right) => !used.has(right) && !isExcused(right));
  const stale = excused.filter(({ rights }) => rights.length === 0);
  const needed = excused.filter(({ rights }) => rights.length > 0 && rights.every((right) => used.has(right)));
  return [
    ...surplus.map((right) => `no scenario needs ${right}`),
    ...needed.map(({ name }) => `scenarios need ${name}, which is said to be unplayed`),
    ...stale.map(({ name }) => `${name} is not given, but said to be unplayed`),
  ];
};
