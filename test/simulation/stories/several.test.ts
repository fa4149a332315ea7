/** Several failures at Hazelcast's default heartbeat timeout of 60 s, played until the fleet is whole again. */
import { command, FAULTS, processFault } from './faults.ts';
import { pin } from './pin.ts';
import { story } from './story.ts';
import { AS_INIT } from './untidy.ts';

const { hang, crash } = FAULTS;
const pause = processFault({ kind: 'pause', lastsMs: 420_000 });
const TWO_HANG = [hang(2), hang(3)];
/** Every wait of Quorate's own has ended by then, in seconds. */
const PERSON_ACTS_S = 420;
const evictBoth = [command('evict')(PERSON_ACTS_S, 2), command('evict')(PERSON_ACTS_S + 30, 3)];

const storiesOf = (prefer: 'mitigation' | 'data') => {
  // The calm time outlasts the wait for the operator, in which nothing happens.
  const fleet = { ...AS_INIT, hasElbChecks: true, calmMs: 330_000, policy: { restart: true, prefer } } as const;
  const byHand = <T>(commands: readonly T[]) => (prefer === 'data' ? commands : []);
  return [
    story(`two of three hang, ${prefer}`, 15, fleet, [...TWO_HANG, ...byHand(evictBoth)]),
    story(`two of five hang, ${prefer}`, 15, { ...fleet, nodes: 5 }, [...TWO_HANG, ...byHand(evictBoth)]),
    story(`two of five pause for 7 min, ${prefer}`, 15, { ...fleet, nodes: 5 }, [pause(2), pause(3)]),
    story(`one of five crashes and one hangs, ${prefer}`, 15, { ...fleet, nodes: 5 }, [
      crash(2),
      hang(3),
      ...byHand(evictBoth.slice(1)),
    ]),
    story(`two of three hang, rebuild, ${prefer}`, 15, { ...fleet, failover: 'rebuild' }, [
      ...TWO_HANG,
      ...byHand([command('failover')(PERSON_ACTS_S)]),
    ]),
    story(`two of three hang, standby, ${prefer}`, 15, { ...fleet, failover: 'standby' }, [
      ...TWO_HANG,
      ...byHand([command('retire')(PERSON_ACTS_S)]),
    ]),
  ];
};

pin('several', [...storiesOf('mitigation'), ...storiesOf('data')]);
