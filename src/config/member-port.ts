/** The ports on which a member of a fleet may listen. */

/**
 * Hazelcast takes the next free port by default (`port auto-increment`), so a member that restarts while its port is
 * still in use moves to another. The range matches that of Hazelcast's AWS discovery: 5701 to 5708.
 */
const PORTS = 8;

export const portsFrom = (basePort: number): readonly number[] => Array.from({ length: PORTS }, (_, n) => basePort + n);

/** Keeps callers from directing a connection to a port that no member of the fleet can use. */
export const isMembersPort = (basePort: number, port: number): boolean => portsFrom(basePort).includes(port);
