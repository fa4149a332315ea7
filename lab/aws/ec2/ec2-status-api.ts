/** EC2 calls that report instance status. moto always reports every instance as healthy. */
import { PLAN } from '../../run/interfaces.ts';
import { AwsError } from '../gateway/aws-error.ts';
import type { Handler, Handlers } from '../gateway/dispatch.ts';
import { page } from '../gateway/page.ts';
import { flag, optionalText, type Parameters, records, texts } from '../gateway/parameters.ts';
import { reply } from '../gateway/wire.ts';
import type { CheckStatus, Ec2Status, ScheduledEvent } from './ec2-status.ts';
import { type Instance, stateOf } from './instance.ts';
import type { Instances } from './instances.ts';

/** The maximum number of instance ids in one call (EC2 API reference, DescribeInstanceStatus). */
const IDS_MAX = 100;
const PAGE = { sizeDefault: 1_000, sizeMax: 1_000 };

export const ec2StatusHandlers = (instances: Instances, ec2Status: Ec2Status): Handlers => {
  const chosen = (parameters: Parameters): readonly Instance[] => {
    const ids = texts(parameters, 'InstanceId');
    if (ids.length > IDS_MAX) {
      throw new AwsError('InvalidParameterValue', `At most ${IDS_MAX} instance ids.`);
    }
    if (ids.length > 0 && optionalText(parameters, 'MaxResults') !== undefined) {
      const message = 'The parameter instancesSet cannot be used with the parameter maxResults';
      throw new AwsError('InvalidParameterCombination', message);
    }
    return ids.length > 0 ? ids.map(instances.require) : instances.all();
  };
  const describe: Handler = async (call) => {
    refuseFilters(call.parameters);
    const includeAll = flag(call.parameters, 'IncludeAllInstances', false);
    const found = chosen(call.parameters).filter(({ state }) => includeAll || state === 'running');
    const { items, next } = page(found, call.parameters, PAGE);
    const item = items.map((instance) => itemOf(instance, ec2Status));
    return reply(call, { instanceStatusSet: { item }, nextToken: next });
  };
  const describeSpot: Handler = async (call) => {
    refuseFilters(call.parameters);
    const wanted = texts(call.parameters, 'SpotInstanceRequestId');
    const item = instances
      .all()
      .map((instance) => ({ instance, status: ec2Status.of(instance) }))
      .filter(({ status }) => status.spot !== null)
      .map(({ instance, status }) => ({
        spotInstanceRequestId: spotRequestId(instance.id),
        instanceId: instance.id,
        state: 'active',
        status: { code: status.spot, updateTime: new Date(status.spotSinceMs).toISOString() },
      }))
      .filter((each) => wanted.length === 0 || wanted.includes(each.spotInstanceRequestId));
    return reply(call, { spotInstanceRequestSet: { item } });
  };
  return {
    ec2: { DescribeInstanceStatus: describe, DescribeSpotInstanceRequests: describeSpot },
  };
};

export const spotRequestId = (instanceId: string): string => `sir-${instanceId.slice(-8)}`;

/**
 * The lab does not implement filters for this call. It rejects them, because ignoring a filter would give a wrong
 * response.
 */
const refuseFilters = (parameters: Parameters): void => {
  const [filter] = records(parameters, 'Filter');
  if (filter === undefined) return;
  throw new AwsError('InvalidParameterValue', `The lab knows no filter ${String(filter['Name'])}.`);
};

const itemOf = (instance: Instance, ec2Status: Ec2Status): object => {
  const { system, instance: own, events } = ec2Status.of(instance);
  return {
    instanceId: instance.id,
    availabilityZone: `${PLAN.region}${instance.zone}`,
    instanceState: stateOf(instance.state),
    systemStatus: checksOf(system),
    instanceStatus: checksOf(own),
    eventsSet: { item: events.map(eventOf) },
  };
};

const checksOf = (status: CheckStatus): object => {
  const reachability = REACHABILITY[status] ?? status;
  return { status, details: { item: [{ name: 'reachability', status: reachability }] } };
};

const REACHABILITY: Readonly<Record<string, string>> = { ok: 'passed', impaired: 'failed' };

const eventOf = ({ code, notBeforeMs, description }: ScheduledEvent, index: number): object => ({
  instanceEventId: `instance-event-${`${index}`.padStart(17, '0')}`,
  code,
  description: description ?? 'The instance is running on degraded hardware',
  notBefore: new Date(notBeforeMs).toISOString(),
});
