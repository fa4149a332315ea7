/** Finds the AWS account and region that this process's calls go to. */
import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts';
import { call, readingOf, within } from './call.ts';
import { createConnections } from './connections.ts';

/** STS answers in about 100 ms. A pause must not wait long for it. */
const DEADLINE_MS = 1_500;

export interface Identity {
  readonly account: string | null;
  readonly region: string | null;
}

/** Needs no IAM permission. What cannot be determined is `null`: the command's own calls then report why. */
export const readIdentity = async (): Promise<Identity> => {
  const { options, destroy } = createConnections();
  const sts = new STSClient(options(1));
  try {
    const region = await readingOf(call('choosing a region', sts.config.region()));
    if (!region.ok) return { account: null, region: null };
    const abortSignal = within(DEADLINE_MS);
    const sent = sts.send(new GetCallerIdentityCommand({}), { abortSignal });
    const caller = await readingOf(call('sts:GetCallerIdentity', sent));
    return { account: caller.ok ? (caller.value.Account ?? null) : null, region: region.value };
  } finally {
    destroy();
  }
};
