/** Checks that the account may run the fleet's instances. Otherwise the stack would wait 20 minutes for them. */
import { GetServiceQuotaCommand, ServiceQuotasClient } from '@aws-sdk/client-service-quotas';
import { call, readingOf } from '../../src/aws/sdk/call.ts';
import { RETRIED_ATTEMPTS } from '../../src/aws/sdk/connections.ts';
import { forManualRetry } from '../../src/aws/sdk/failure.ts';
import { QuorateError } from '../../src/controller/errors.ts';
import { awsCommand, shellFlags } from '../../src/core/shell.ts';
import { readVcpuQuota } from '../../src/doctor/aws/quota.ts';
import type { Context } from './context.ts';

/** Three instances and a replacement, with two vCPUs each. */
export const VCPUS = 8;
/** "Running On-Demand Standard (A, C, D, H, I, M, R, T, Z) instances". */
const QUOTA = { ServiceCode: 'ec2', QuotaCode: 'L-1216C47A' };
/** The run goes ahead without the quota, so it is not worth a longer wait. */
const DEADLINE_MS = 10_000;

const remedyOf = ({ account, options }: Context, vcpus: number): string => {
  const quota = { 'service-code': QUOTA.ServiceCode, 'quota-code': QUOTA.QuotaCode, 'desired-value': `${vcpus}` };
  const flags = shellFlags({ ...quota, region: account.region, profile: options.profile });
  return `choose another --region, or ask for more: ${awsCommand('service-quotas request-service-quota-increase', flags)}`;
};

/**
 * @returns a warning if the quota is unknown, or may be used up
 * @throws QuorateError if the quota is too small
 */
export const checkVcpuQuota = async (context: Context): Promise<string | null> => {
  const { account, terminal } = context;
  const abortSignal = AbortSignal.timeout(DEADLINE_MS);
  const client = new ServiceQuotasClient(account.options(RETRIED_ATTEMPTS));
  const [read, usage] = await Promise.all([
    readingOf(call('servicequotas:GetServiceQuota', client.send(new GetServiceQuotaCommand(QUOTA), { abortSignal }))),
    readingOf(readVcpuQuota(account, 'OnDemand', terminal.nowMs(), abortSignal)),
  ]);
  const subject = `the EC2 quota of On-Demand vCPUs in ${account.region}`;
  const quota = read.ok ? read.value.Quota?.Value : undefined;
  if (quota === undefined) {
    const why = read.ok ? 'AWS returned no value' : forManualRetry(read.error);
    return `The sandbox needs ${VCPUS} vCPUs, but ${subject} could not be read: ${why}`;
  }
  const used = (usage.ok ? usage.value?.used : undefined) ?? 0;
  const remedy = remedyOf(context, used + VCPUS);
  if (quota < VCPUS) throw new QuorateError(`${subject} is ${quota}, and the sandbox needs ${VCPUS}; ${remedy}`);
  // The usage can be half an hour old, and so include an earlier sandbox that is gone.
  if (used + VCPUS <= quota) return null;
  return `The sandbox needs ${VCPUS} vCPUs, but ${subject} is ${quota}, of which ${used} were recently in use. If they still are, ${remedy}`;
};
