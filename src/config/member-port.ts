/** The ports on which a member of a fleet may listen. */

/**
 * Hazelcast takes the next free port by default (`port auto-increment`): a member that is started again while its port is still
 * held moves there. As many are tried as its discovery on AWS tries: 5701 to 5708.
 */
const PORTS = 8;

export const portsFrom = (usual: number): readonly number[] => Array.from({ length: PORTS }, (_, n) => usual + n);

/** No caller sends us to a port where no member of the fleet can be. */
export const isMembersPort = (usual: number, port: number): boolean => portsFrom(usual).includes(port);
