/** One fleet meets many faults, so that whatever one incident leaves behind meets the next. */
import { forcedLogouts } from '../measure/sessions.ts';
import { nothingHarmed, spotTwo } from './departures.ts';
import { fenced, once } from './evidence.ts';
import { hostVanishes, leftInGoodOrder } from './host.ts';
import { majorityHang } from './quorum.ts';
import { fencedMasterRestarts } from './restarted.ts';
import type { Card, Played, Scenario } from './scenario.ts';
import { hungMaster, hungMember, killedMember, metaspaceZombie, stuckMember } from './single-node.ts';
import { shortPause } from './spare.ts';

/** The same fault, but the victim's instance must be replaced. */
const replaced = (scenario: Scenario): Scenario => {
  const { restarts: _, ...fault } = scenario;
  return fault;
};

/** The profile `fast` tolerates a suspended process for only 3 s. */
const PAUSE_MS = 2_000;

const briefPause: Scenario = {
  ...shortPause,
  name: 'brief-pause',
  title: 'A member pauses for two seconds',
  story: 'A member pauses for less than its tolerance. Quorate may only deregister it meanwhile.',
  passes: { afterMs: PAUSE_MS, end: async ({ faults }, { victim }) => await faults.resume(victim.instanceId) },
};

const spotOne: Scenario = {
  ...spotTwo,
  name: 'spot-one',
  title: 'An instance gets a Spot interruption notice',
  story: 'EC2 will terminate one instance in two minutes. Quorate must replace it gracefully.',
  victims: 1,
  // The instances of a series come and go, so they become Spot Instances just before the notice.
  disturb: async (stage) => await spotTwo.arrange?.(stage),
  expect: (played) => [...nothingHarmed(played), ...leftInGoodOrder(played)],
};

const fencedMasterReplaced: Scenario = {
  ...replaced(fencedMasterRestarts),
  name: 'fenced-master-replaced',
  title: 'The master hangs, is fenced, and is replaced',
  story:
    'A master that Quorate has restarted before hangs, and SSM delivers commands to its host only after the peers have fenced it.',
  expect: (played) => [...fenced(played), ...once('replaced by a newcomer', played.launched.length)],
};

const DECK: readonly Card[] = [
  { fault: hungMember, afterRestart: replaced(hungMember), role: 'member' },
  { fault: hungMaster, afterRestart: replaced(hungMaster), role: 'master' },
  { fault: fencedMasterRestarts, afterRestart: fencedMasterReplaced, role: 'master' },
  { fault: stuckMember, afterRestart: replaced(stuckMember), isStall: true },
  { fault: majorityHang },
  { fault: killedMember, isCrash: true },
  { fault: metaspaceZombie, isCrash: true },
  { fault: hostVanishes },
  { fault: briefPause },
  { fault: spotOne },
];

/** The result counts only the sessions that were open at the first fault, so this check covers the later ones too. */
const allSessionsKept = ({ census }: Played): readonly string[] => [
  ...(forcedLogouts(census) === 0 ? [] : [`${forcedLogouts(census)} sessions were lost`]),
  ...(census.unreachable.length === 0 ? [] : [`${census.unreachable.length} sessions cannot be read at the end`]),
];

/** The highest value that the fleets file accepts. */
const KILLS_MAX = 1_000;

export const longLife: Scenario = {
  name: 'long-life',
  title: 'One fleet is struck by a sequence of faults for 20 minutes',
  story:
    'A fleet with the recommended set-up is struck by one fault after another, and recovers fully between them. No session may be ' +
    'lost, and no fence, mask, suspension or deregistration may be left.',
  isRecommended: true,
  fleetFields: { policy: { fleetKillsMax: KILLS_MAX } },
  deck: DECK,
  offCapS: 1_200,
  // Each step is judged by its own fault's tolerance and remedy, so the run as a whole has neither.
  evidence: 'notice',
  mayStay: true,
  removesItself: false,
  strikes: 'member',
  strike: () => Promise.reject(new Error('a series strikes with the faults of its deck')),
  expect: allSessionsKept,
};
