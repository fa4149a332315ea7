/** The ports on which a member of a fleet may listen. */

/**
 * The number of consecutive ports, starting at the configured one, on which a member may listen. By default Hazelcast
 * takes the next free port (`port auto-increment`), so a member that restarts while its port is still in use moves to
 * another. Hazelcast's AWS discovery also covers eight ports: 5701 to 5708.
 */
const PORTS = 8;

export const portsFrom = (basePort: number): readonly number[] => Array.from({ length: PORTS }, (_, n) => basePort + n);

/**
 * Whether a member of the fleet can listen on `port`. This check keeps a request from directing a connection to any
 * other port.
 */
export const isMembersPort = (basePort: number, port: number): boolean => portsFrom(basePort).includes(port);
