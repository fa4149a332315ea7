/** The software of the original incident: Hazelcast 2.6.10, with its default heartbeat timeout of 300 s. */
import { fenced, noFenceLeft, once } from './evidence.ts';
import { vanish } from './host.ts';
import { FENCE_GOAL_MS, KILL_GOAL_MS, type Scenario } from './scenario.ts';
import { hang } from './single-node.ts';

const HEARTBEAT_S = 300;
/** How long a run without Quorate lasts: the heartbeat timeout, plus a minute to observe what follows. */
const OFF_CAP_S = 360;

const theIncident: Scenario = {
  ...hang,
  name: 'the-incident',
  title: 'The original incident on Hazelcast 2.6: a member hangs',
  story:
    "Hazelcast 2.6.10, as in the incident. One API server's JVM hangs with its connections open, so its peers wait for up to five " +
    'minutes. Until then, requests fail on every server.',
  line: '2.6',
  heartbeatS: HEARTBEAT_S,
  offCapS: OFF_CAP_S,
  goalMs: KILL_GOAL_MS,
  expect: (played) => once('replaced by a newcomer', played.launched.length),
};

const theIncidentHost: Scenario = {
  ...theIncident,
  name: 'the-incident-host',
  title: 'The original incident on Hazelcast 2.6: a host drops off the network',
  story:
    'Hazelcast 2.6.10, as in the incident. A host drops off the network and no connection closes, so its peers wait for up to five ' +
    'minutes. No command can run on an unreachable host, so its peers must fence it.',
  goalMs: FENCE_GOAL_MS,
  strike: vanish,
  expect: async (played) => [
    ...once('replaced by a newcomer', played.launched.length),
    ...fenced(played),
    ...(await noFenceLeft(played)),
  ],
};

export const INCIDENT: readonly Scenario[] = [theIncident, theIncidentHost];
