/** Runs all probes of one instance within one deadline. */
import type { Fleet } from '../config/fleet.ts';
import type { Address } from '../core/model/observed/identity.ts';
import type { ProbeLimits } from './attempt.ts';
import type { ProbeResponses } from './evaluate/responses.ts';
import type { HttpProbeRequest } from './http-probe.ts';
import { probeWithLoginBackoff } from './login-backoff.ts';
import { probeMemory } from './memory/memory.ts';
import { type MemberProbeOptions, NO_EXTRAS, probeMember } from './probe-member.ts';

/**
 * The size limit for the body of the application check, which is normally small. A larger body is reported as a wrong
 * response with the cause `tooLarge`, not as a timeout.
 */
const APPLICATION_BYTES_MAX = 64 * 1024;

export const applicationRequest = (path: string): HttpProbeRequest<null> => ({
  method: 'GET',
  path,
  bodyBytesMax: APPLICATION_BYTES_MAX,
  isExpected: (status) => status >= 200 && status < 300,
  read: () => ({ answer: 'ok', value: null }),
});

export type ProbedFleet = Pick<Fleet, 'member' | 'application' | 'memory'>;

export interface InstanceProbeOptions extends MemberProbeOptions {
  readonly skipsMetrics?: boolean;
  /** The round is a final check, which must not rely on a cached response. */
  readonly isLast?: boolean;
}

/** Never rejects. If the fleet has no application check, that probe is reported as `ok` after 0 ms. */
export const probeInstance = async (
  fleet: ProbedFleet,
  address: Address,
  bounds: ProbeLimits,
  extras: InstanceProbeOptions = NO_EXTRAS,
): Promise<ProbeResponses> => {
  const [member, application, memory] = await Promise.all([
    probeMember(fleet, address, bounds, extras),
    fleet.application === null
      ? { answer: 'ok' as const, value: null, tookMs: 0 }
      : probeWithLoginBackoff(
          { address, port: fleet.application.port },
          { ...bounds, isUrgent: extras.isLast === true },
          {
            ...applicationRequest(fleet.application.path),
            isSecure: fleet.application.https === true,
          },
        ),
    fleet.memory === null || extras.skipsMetrics === true ? null : probeMemory(fleet.memory, address, bounds),
  ]);
  return { ...member, application, memory };
};
