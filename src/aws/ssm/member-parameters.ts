/** The parameters by which every host document finds the member (infra/host/owner.sh). */
import type { Fleet } from '../../config/fleet.ts';
import { isMembersPort } from '../../config/member-port.ts';

/** SSM's patterns allow no empty value, and no unit has this name. */
const NO_UNIT = 'none';

type HostParameters = Readonly<Record<string, string | number>>;

/** The host searches Hazelcast's range above `Port`. */
export const memberParameters = ({ service, port }: Fleet['member']): HostParameters => ({
  Service: service ?? NO_UNIT,
  Port: port,
});

/**
 * For commands that must find the same process as the probers did. A port outside Hazelcast's range is ignored (I12).
 * @param reachedPort 0: `member.port`; `undefined`: the present process has not answered
 */
export const reachedMemberParameters = (member: Fleet['member'], reachedPort: number | undefined): HostParameters => {
  const port = reachedPort === 0 ? member.port : reachedPort;
  return port !== undefined && isMembersPort(member.port, port)
    ? { ...memberParameters(member), Port: port, Reached: 'yes' }
    : memberParameters(member);
};
