/**
 * `npm run test:versions` tests every Hazelcast release line. `test:release` tests 2.6, which ran in the
 * original incident, and the newest line.
 */
import { describe } from 'vitest';
import { describeRelease } from './contract.ts';
import { RELEASES } from './releases.ts';
import { isMissing, selectedReleases } from './selection.ts';

/** The second octet of the first cluster's loopback addresses (127.x.0.0/16). */
const FIRST_NET = 80;

describe.skipIf(isMissing)('the prober', () => {
  for (const release of selectedReleases(['2.6.10', '5.7.0'])) {
    describeRelease(release, FIRST_NET + RELEASES.indexOf(release));
  }
});
