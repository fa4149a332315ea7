/**
 * The problems that EC2 reports for an instance: status checks, scheduled events and Spot notices. A scenario or a lost
 * host causes them.
 */
import type { Instance } from './instance.ts';

/** The result of an EC2 status check. Any string is allowed, because AWS may add values in the future. */
export type CheckStatus = 'ok' | 'impaired' | 'initializing' | 'insufficient-data' | (string & {});

export interface ScheduledEvent {
  /** `instance-retirement`, `instance-stop`, `instance-reboot`, `system-reboot`, `system-maintenance`. */
  readonly code: string;
  readonly notBeforeMs: number;
  /** AWS prefixes the description with `[Completed]` or `[Canceled]` when the event is over. */
  readonly description?: string;
}

export interface StatusOverrides {
  readonly system?: CheckStatus;
  readonly instance?: CheckStatus;
  readonly events?: readonly ScheduledEvent[];
  /**
   * The status code of the instance's Spot request, such as `fulfilled` or `marked-for-termination`. Only Spot
   * Instances have this field.
   */
  readonly spot?: string;
}

export interface DetectionDelays {
  /** How long checks may be `impaired` before Auto Scaling acts on them ("a few minutes"). */
  impairedMs: number;
  /** How long after a scheduled event is announced Auto Scaling acts on it. AWS does not publish this delay. */
  scheduledEventMs: number;
  /** How long EC2 takes to notice that a host has lost power. Status checks run every minute. */
  lostPowerMs: number;
  /** How long a new instance's checks are `initializing`. */
  initializingMs: number;
}

export interface Ec2Status {
  /** The detection delays, which a scenario may change at any time. */
  readonly patience: DetectionDelays;
  /** Overrides the status that EC2 reports for an instance. Omitted fields keep their values. */
  set: (instanceId: string, findings: StatusOverrides) => void;
  clear: (instanceId: string) => void;
  of: (instance: Instance) => Status;
  /**
   * Returns why Auto Scaling considers the instance unhealthy (a failed status check or a scheduled event), or `null`
   * if neither applies.
   */
  unhealthyBy: (instance: Instance) => 'status' | 'event' | null;
}

export interface Status {
  readonly system: CheckStatus;
  readonly instance: CheckStatus;
  readonly events: readonly ScheduledEvent[];
  readonly spot: string | null;
  /** When the status code of the spot request last changed. */
  readonly spotSinceMs: number;
}

interface Known {
  readonly findings: StatusOverrides;
  readonly impairedSinceMs: number | null;
  readonly announcedAtMs: number | null;
  readonly spotSinceMs: number;
}

const PATIENCE: DetectionDelays = {
  impairedMs: 180_000,
  scheduledEventMs: 180_000,
  lostPowerMs: 120_000,
  initializingMs: 60_000,
};

export const createEc2Status = (patience: Partial<DetectionDelays> = {}): Ec2Status => {
  const known = new Map<string, Known>();
  const settings: DetectionDelays = { ...PATIENCE, ...patience };
  const checksOf = (instance: Instance): CheckStatus => {
    if (instance.state !== 'running') return 'not-applicable';
    if (isOver(instance.powerLostAtMs, settings.lostPowerMs)) return 'impaired';
    return isOver(instance.runningSinceMs, settings.initializingMs) ? 'ok' : 'initializing';
  };
  return {
    patience: settings,
    set: (instanceId, findings) => {
      const before = known.get(instanceId);
      const merged = { ...before?.findings, ...findings };
      known.set(instanceId, {
        findings: merged,
        impairedSinceMs: since(isImpaired(merged), before?.impairedSinceMs),
        announcedAtMs: since(isAnnounced(merged), before?.announcedAtMs),
        spotSinceMs: before !== undefined && before.findings.spot === merged.spot ? before.spotSinceMs : Date.now(),
      });
    },
    clear: (instanceId) => void known.delete(instanceId),
    of: (instance) => {
      const checks = checksOf(instance);
      const found = known.get(instance.id)?.findings;
      const said = checks === 'not-applicable' ? undefined : found;
      return {
        system: said?.system ?? checks,
        instance: said?.instance ?? checks,
        events: found?.events ?? [],
        spot: found?.spot ?? null,
        spotSinceMs: known.get(instance.id)?.spotSinceMs ?? 0,
      };
    },
    unhealthyBy: (instance) => {
      const { impairedSinceMs = null, announcedAtMs = null } = known.get(instance.id) ?? {};
      const lost = instance.powerLostAtMs;
      const noticedMs = lost === null ? null : lost + settings.lostPowerMs;
      if (isOver(impairedSinceMs ?? noticedMs, settings.impairedMs)) return 'status';
      return isOver(announcedAtMs, settings.scheduledEventMs) ? 'event' : null;
    },
  };
};

const isImpaired = ({ system, instance }: StatusOverrides): boolean => system === 'impaired' || instance === 'impaired';

const isAnnounced = ({ events = [] }: StatusOverrides): boolean =>
  events.some(({ description = '' }) => !/^\[(Completed|Canceled)\]/.test(description));

const since = (isSo: boolean, beforeMs: number | null | undefined): number | null =>
  isSo ? (beforeMs ?? Date.now()) : null;

const isOver = (sinceMs: number | null, ms: number): boolean => sinceMs !== null && Date.now() - sinceMs >= ms;
