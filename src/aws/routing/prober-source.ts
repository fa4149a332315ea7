/** Finds the address block from which the load balancer sees the probers' requests. */
import { DescribeSubnetsCommand } from '@aws-sdk/client-ec2';
import { GetFunctionConfigurationCommand } from '@aws-sdk/client-lambda';
import { call, readingOf, within } from '../sdk/call.ts';
import type { AlbRoutingParts } from './routing.ts';

/**
 * Deadline for finding the probers' address block. It is short, because the same action must still create the
 * verification rule before its own deadline.
 */
const DEADLINE_MS = 2_000;
const ADDRESS_BITS = 32;
/**
 * The shortest CIDR prefix that is accepted as the probers' address block. A block wider than /8 would span unrelated
 * address ranges, and would not restrict access to the verification rule.
 */
const PREFIX_BITS_MIN = 8;

/**
 * Returns the CIDR block of the probers, to which the verification rule is restricted. A verification request from
 * outside the block would miss the rule and reach the old group, so the result is `null` whenever the block is
 * uncertain:
 *
 * - the controller probes by itself, without prober functions;
 * - an AWS read fails; or
 * - the probers are in another VPC, so their addresses may be translated on the way.
 */
export const findProberSource = async (
  parts: AlbRoutingParts,
  targetGroups: readonly string[],
  signal: AbortSignal,
): Promise<string | null> => {
  if (parts.probers.length === 0) return null;
  const source = await readingOf(readSource(parts, targetGroups, within(DEADLINE_MS, signal)));
  return source.ok ? source.value : null;
};

const readSource = async (
  { clients, probers, layout }: AlbRoutingParts,
  targetGroups: readonly string[],
  abortSignal: AbortSignal,
): Promise<string | null> => {
  const subnetsOf = async (FunctionName: string): Promise<readonly string[]> => {
    const command = new GetFunctionConfigurationCommand({ FunctionName });
    const sent = clients.once.lambda.send(command, { abortSignal });
    return (await call('lambda:GetFunctionConfiguration', sent)).VpcConfig?.SubnetIds ?? [];
  };
  const ids = await Promise.all(probers.map(subnetsOf));
  if (ids.some((each) => each.length === 0)) return null;
  const SubnetIds = [...new Set(ids.flat())];
  const sent = clients.retried.ec2.send(new DescribeSubnetsCommand({ SubnetIds }), { abortSignal });
  const [{ Subnets = [] }, [group]] = await Promise.all([
    call('ec2:DescribeSubnets', sent),
    layout.targetGroups(targetGroups, abortSignal),
  ]);
  const blocks = Subnets.flatMap(({ VpcId, CidrBlock }) => (VpcId === group?.VpcId ? (CidrBlock ?? []) : []));
  return blocks.length === SubnetIds.length ? enclosingBlock(blocks) : null;
};

/**
 * Returns the smallest IPv4 CIDR block that contains all the given blocks, or `null` if it would be too wide. The
 * verification rule has room for only one source block.
 */
export const enclosingBlock = (blocks: readonly string[]): string | null => {
  const [first = '', ...others] = blocks.map(prefixBitsOf);
  const differsAt = first.split('').findIndex((bit, at) => others.some((each) => each[at] !== bit));
  const shared = differsAt === -1 ? first : first.slice(0, differsAt);
  if (shared.length < PREFIX_BITS_MIN) return null;
  const octets = shared.padEnd(ADDRESS_BITS, '0').match(/.{8}/g) ?? [];
  return `${octets.map((bits) => Number.parseInt(bits, 2)).join('.')}/${shared.length}`;
};

const prefixBitsOf = (block: string): string => {
  const [address = '', length] = block.split('/');
  const bits = address.split('.').map((octet) => Number(octet).toString(2).padStart(8, '0'));
  return bits.join('').slice(0, Number(length));
};
