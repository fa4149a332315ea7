/** The AWS SDK's clients are released together, and only those of one release are tested with each other. */
import { expect, it } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };

/** These clients could not be installed at the others' version. Remove the entries when the clients are next updated. */
const AHEAD = { '@aws-sdk/client-elastic-load-balancing-v2': '3.1184.0', '@aws-sdk/client-service-quotas': '3.1188.0' };

it('pins the AWS SDK clients to one version', () => {
  const { devDependencies } = manifest;
  const version = devDependencies['@aws-sdk/client-ec2'];
  const differing = Object.entries(devDependencies).filter(
    ([name, each]) => name.startsWith('@aws-sdk/client-') && each !== version,
  );

  expect(Object.fromEntries(differing)).toEqual(AHEAD);
});
