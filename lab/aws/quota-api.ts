/** Service Quotas, for Lambda's concurrent executions and EC2's On-Demand vCPUs. */
import type { Capacity } from './ec2/capacity.ts';
import { AwsError } from './gateway/aws-error.ts';
import type { Handler, Handlers } from './gateway/dispatch.ts';
import { optionalText } from './gateway/parameters.ts';
import { reply } from './gateway/wire.ts';

/** The Lambda concurrency quota of an established AWS account. */
export const CONCURRENCY_MAX = 1_000;
const DEFAULT_VCPUS = 5;

const CONCURRENCY = { ServiceCode: 'lambda', QuotaCode: 'L-B99A9384', QuotaName: 'Concurrent executions' };
const VCPUS = {
  ServiceCode: 'ec2',
  QuotaCode: 'L-1216C47A',
  QuotaName: 'Running On-Demand Standard (A, C, D, H, I, M, R, T, Z) instances',
};

const quotaOf =
  (concurrency: number, vcpus: () => number): Handler =>
  async (call) => {
    const quota = [
      { ...CONCURRENCY, Value: concurrency },
      { ...VCPUS, Value: vcpus() },
    ].find(({ QuotaCode }) => QuotaCode === optionalText(call.parameters, 'QuotaCode'));
    if (quota === undefined) throw new AwsError('NoSuchResourceException', 'The lab does not know this quota.');
    return reply(call, { Quota: { ...quota, QuotaArn: `${quota.ServiceCode}/${quota.QuotaCode}` } });
  };

export const quotaHandlers = (concurrencyMax: number, capacity: Capacity): Handlers => ({
  servicequotas: {
    GetAWSDefaultServiceQuota: quotaOf(CONCURRENCY_MAX, () => DEFAULT_VCPUS),
    GetServiceQuota: quotaOf(concurrencyMax, () => capacity.vcpuQuota),
  },
});
