/**
 * The worked examples of the guide and the rules. The pages quote their pinned lines by these names, and
 * test/repository/docs/figures.test.ts keeps the two equal.
 */
import { at } from '../world/faults.ts';
import { FASTEST_CHECK } from '../world/fleet.ts';
import { applicationBreaks, command, databaseOutage, FAULTS, load, poolFills, processFault } from './faults.ts';
import { type Story, story } from './story.ts';
import { AS_INIT } from './untidy.ts';

const { hang, crash, waves, reboot } = FAULTS;
const FLEET = { ...AS_INIT, healthCheck: FASTEST_CHECK } as const;
const FIVE = { ...FLEET, nodes: 5 } as const;
const TWO_HANG = [hang(2), hang(3)];
const pause = (seconds: number) => processFault({ kind: 'pause', lastsMs: seconds * 1_000 })(2);

export const MANUAL_STORIES: readonly Story[] = [
  story('hang', 4, FLEET, [hang(2)]),
  story('gc8', 2, FLEET, [pause(8)]),
  story('gc12', 4, FLEET, [pause(12)]),
  story('gc15', 4, FLEET, [pause(15)]),
  story('fast', 4, { ...FLEET, profile: 'fast', backupCount: 2 }, [hang(2)]),
  story('fast-pauses', 4, { ...FLEET, profile: 'fast', backupCount: 2, calmMs: 120_000 }, [waves(2)]),
  story('crash', 4, FLEET, [crash(2)]),
  story('reboot', 4, FLEET, [reboot(2)]),
  story('gone', 6, FLEET, [FAULTS['host-gone'](2)]),
  story('pauses', 4, FLEET, [waves(2)]),
  story('loop', 6, { ...FLEET, restartsAlways: true }, [processFault({ kind: 'crashLoop', upMs: 30_000 })(2)]),
  story('503', 9, { ...FLEET, calmMs: 400_000 }, [applicationBreaks(2)]),
  story('pool', 4, { ...FLEET, calmMs: 120_000 }, [poolFills(2)]),
  story('database', 8, { ...FLEET, hasElbChecks: true }, [databaseOutage(0, 240)]),
  story('load', 4, FLEET, [load(1.2, 120)]),
  story('replace', 5, FLEET, [command('replace')(0, 2)]),
  story('spot', 4, FIVE, [{ at: at(), what: 'spot', nodes: [1, 2] }]),
  story('refresh', 8, { ...FLEET, drainMs: 20_000 }, [{ at: at(), what: 'refresh', everyMs: 60_000 }]),
  story('five', 8, { ...FIVE, calmMs: 360_000 }, TWO_HANG),
  story('wait', 8, { ...FLEET, calmMs: 360_000 }, TWO_HANG),
  story('heartbeat', 12, { ...FLEET, heartbeatMs: 300_000, calmMs: 600_000 }, TWO_HANG),
  story('data', 4, { ...FLEET, backupCount: 2, calmMs: 420_000, policy: { restart: true, prefer: 'data' } }, TWO_HANG),
  story('failover', 6, { ...FLEET, failover: 'standby' }, TWO_HANG),
  story('switchover', 6, { ...FLEET, failover: 'standby' }, [command('move')(0)]),
  story('majority', 4, { ...FLEET, backupCount: 2, policy: { restart: true, restartMajority: true } }, TWO_HANG),
];
