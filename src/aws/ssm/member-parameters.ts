/** The parameters by which every host document finds the member (infra/host/owner.sh). */
import type { Fleet } from '../../config/fleet.ts';
import { isMembersPort } from '../../config/member-port.ts';

/**
 * The value of the `Service` parameter if the fleet names no systemd unit. The documents' parameter patterns allow no
 * empty value, and no real unit has this name.
 */
const NO_UNIT = 'none';

type HostParameters = Readonly<Record<string, string | number>>;

/**
 * The host looks for the member's process on `Port` and on the following ports, which Hazelcast uses when `Port` is
 * taken.
 */
export const memberParameters = ({ service, port }: Fleet['member']): HostParameters => ({
  Service: service ?? NO_UNIT,
  Port: port,
});

/**
 * Like `memberParameters`, but names the port on which the probers reached the member, so that the host finds the same
 * process. A port outside the member's port range is ignored, as the target identity rule (I12) requires.
 * @param reachedPort the port that answered; 0 stands for `member.port`, and `undefined` means that the current process
 * has not answered any probe
 */
export const reachedMemberParameters = (member: Fleet['member'], reachedPort: number | undefined): HostParameters => {
  const port = reachedPort === 0 ? member.port : reachedPort;
  return port !== undefined && isMembersPort(member.port, port)
    ? { ...memberParameters(member), Port: port, Reached: 'yes' }
    : memberParameters(member);
};
