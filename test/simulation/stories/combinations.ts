/** Stories that combine the named faults: each fault alone, and pairs of them. */
import { PRODUCTION } from '../world/fleet.ts';
import { FAULTS } from './faults.ts';
import { type Story, story } from './story.ts';

const ALL = Object.entries(FAULTS);

type FaultName = keyof typeof FAULTS;
/** For each fault of the master, the faults that follow it 3 s later. */
type Pairs = Partial<Record<FaultName, readonly FaultName[]>>;

const ON_THE_MASTER: Pairs = {
  hang: ['in-hook'],
  crash: ['shared-stall', 'all-starved'],
  'host-gone': ['poison', 'shared-stall', 'ec2-ends'],
  flap: ['poison', 'in-hook', 'zone-cut', 'lossy-probe'],
  gc: ['slow'],
  waves: ['partial-stall', 'poison', 'shared-stall', 'all-starved', 'in-hook', 'zone-cut', 'lossy-probe'],
  'partial-stall': ['waves', 'slow', 'shared-stall', 'all-starved', 'ec2-ends', 'zone-cut'],
  slow: ['waves', 'in-hook'],
  poison: ['shared-stall', 'reboot', 'stop', 'in-hook', 'blind-prober'],
  'shared-stall': ['partial-stall', 'slow', 'poison', 'stop'],
  'all-starved': ['partial-stall', 'stop'],
  reboot: ['poison'],
  stop: ['shared-stall'],
  'in-hook': ['hang', 'stall', 'poison', 'shared-stall', 'zone-cut'],
  'zone-cut': ['partial-stall', 'slow', 'lossy-probe'],
  'link-cut': ['partial-stall', 'reboot'],
  'lossy-probe': ['flap', 'shared-stall', 'zone-cut', 'blind-prober'],
  'blind-prober': ['poison', 'shared-stall', 'zone-cut'],
};

const ON_ANOTHER_MEMBER: Pairs = {
  hang: ['flap', 'gc', 'waves', 'slow', 'stop', 'link-cut'],
  crash: ['crash', 'flap', 'waves', 'partial-stall', 'slow', 'reboot', 'stop', 'ec2-ends', 'in-hook', 'link-cut'],
  'host-gone': [
    'host-gone',
    'flap',
    'gc',
    'waves',
    'partial-stall',
    'slow',
    'poison',
    'in-hook',
    'link-cut',
    'lossy-probe',
  ],
  flap: [
    'host-gone',
    'flap',
    'gc',
    'waves',
    'partial-stall',
    'slow',
    'poison',
    'shared-stall',
    'reboot',
    'stop',
    'in-hook',
    'zone-cut',
  ],
  gc: ['hang', 'host-gone', 'stall', 'poison'],
  waves: ['hang', 'crash', 'host-gone', 'flap', 'partial-stall', 'slow', 'poison', 'reboot', 'ec2-ends'],
  stall: ['gc', 'slow', 'in-hook'],
  'partial-stall': ['waves', 'partial-stall', 'slow', 'reboot', 'stop', 'ec2-ends', 'zone-cut', 'lossy-probe'],
  slow: ['host-gone', 'slow', 'poison', 'reboot', 'stop', 'ec2-ends', 'in-hook'],
  poison: ['flap', 'gc', 'waves', 'slow', 'stop', 'in-hook', 'lossy-probe'],
  'shared-stall': ['host-gone', 'waves'],
  reboot: ['hang', 'crash', 'host-gone', 'flap', 'reboot', 'stop', 'ec2-ends', 'in-hook', 'zone-cut', 'link-cut'],
  stop: ['hang', 'host-gone', 'waves', 'slow', 'reboot', 'stop', 'ec2-ends', 'zone-cut'],
  'ec2-ends': ['reboot', 'ec2-ends', 'zone-cut'],
  'in-hook': ['hang', 'flap', 'poison', 'stop'],
  'zone-cut': ['crash', 'host-gone', 'flap', 'waves', 'stall', 'poison', 'reboot'],
  'link-cut': ['partial-stall', 'link-cut'],
  'lossy-probe': ['crash', 'partial-stall'],
};

const storiesOf = (pairs: Pairs, second: number): readonly Story[] =>
  ALL.flatMap(([first, injectFirst]) =>
    (pairs[first as FaultName] ?? []).map((next) =>
      story(`${first} 1, ${next} ${second}`, 2, {}, [injectFirst(1), FAULTS[next](second, 3)]),
    ),
  );

/** One pair of faults for each outcome (actions, messages, loss, blocking rules, ending) that no other story has. */
export const PAIRS: readonly Story[] = [...storiesOf(ON_THE_MASTER, 1), ...storiesOf(ON_ANOTHER_MEMBER, 2)];

/**
 * Stories with a single fault each. They cover every fault, production timings, and both Auto Scaling health check
 * types.
 */
export const SINGLES: readonly Story[] = ALL.flatMap(([name, inject]) =>
  [2, 3, 5, 9].flatMap((nodes) => [
    story(`${name} 2 of ${nodes}`, 7, { ...PRODUCTION, nodes }, [inject(2)]),
    ...(nodes === 3
      ? [story(`${name} 2 of 3, ELB checks`, 7, { ...PRODUCTION, hasElbChecks: true }, [inject(2)])]
      : []),
  ]),
);
