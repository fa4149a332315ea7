/**
 * Runs one probe round against a member whose client port does not respond, and leaves the connections open. The only
 * argument is the port.
 */
import { probeRound } from '../../../src/prober/round.ts';
import { NO_EXTRA_PROBES } from './extra-probes.ts';
import { fleetAt } from './members.ts';

const port = Number(process.argv[2]);
const plain = fleetAt(port, { application: null });
const fleet = { ...plain, member: { ...plain.member, canary: 'm' } };
const request = {
  fleet: fleet.name,
  side: 'blue' as const,
  nodes: [{ instanceId: 'i-1', address: '127.0.0.1' }],
  balancerAddresses: [],
  probeDeadlineMs: 1_000,
  questions: NO_EXTRA_PROBES,
};
console.log(JSON.stringify(await probeRound(fleet, request, new AbortController().signal)));
