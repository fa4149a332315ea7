/** Creates a template's Lambda functions, and determines their zones and settings. */
import { DescribeSubnetsCommand } from '@aws-sdk/client-ec2';
import { NAMESPACES, PLAN, type Zone } from '../../run/interfaces.ts';
import type { Security } from '../ec2/security-groups.ts';
import type { Clients } from '../gateway/clients.ts';
import { optionalNumber, optionalText, type Parameters, record, texts } from '../gateway/parameters.ts';
import type { Authority } from '../iam/authority.ts';
import { checkExecutionRole } from '../iam/execution-role.ts';
import type { FunctionSpec, Lambda } from '../lambda/lambda.ts';
import type { Resolver, Resource } from './intrinsics.ts';
import type { Kind } from './kind.ts';

/** Installs a function's code locally. @returns the folder that its handler's path is relative to */
export type Install = (name: string, properties: Parameters) => Promise<string>;

interface FunctionParts {
  readonly clients: Clients;
  readonly lambda: Lambda;
  readonly authority: Authority;
  readonly zoneOfSubnet: (subnetId: string) => Promise<Zone | null>;
  readonly security: Pick<Security, 'attachFunctions'>;
}

interface FunctionOptions {
  readonly install: Install;
  readonly usesNamespaces: boolean;
}

/** Lambda's defaults. */
const MEMORY_MB = 128;
const TIMEOUT_S = 3;
const TIMEOUT_S_MAX = 900;
const RETRIES = 2;
const EVENT_AGE_S = 21_600;

export const createFunctions = (
  resolver: Resolver,
  { install, usesNamespaces }: FunctionOptions,
  { clients, lambda, authority, zoneOfSubnet, security }: FunctionParts,
): Kind => {
  const { nameOf } = resolver;
  const namespaceOf = async (resource: Resource, properties: Parameters): Promise<string | null> => {
    if (!usesNamespaces) return null;
    const config = record(properties, 'VpcConfig');
    if (Object.keys(config).length === 0) return NAMESPACES.controller;
    const subnet = texts(config, 'SubnetIds')[0] ?? '';
    const zone = await zoneOfSubnet(subnet);
    if (zone === null) return NAMESPACES.prober(zoneByTurn(resolver, resource));
    await security.attachFunctions(zone, subnet, texts(config, 'SecurityGroupIds'));
    return NAMESPACES.prober(zone);
  };
  return {
    create: async (resource, properties) => {
      const name = nameOf(resource);
      const spec = functionSpec(name, properties, eventConfigOf(resolver, name));
      checkExecutionRole(authority, spec, spec.isInVpc);
      const codeDirectory = await install(name, properties);
      lambda.create({
        ...spec,
        namespace: await namespaceOf(resource, properties),
        securityGroups: texts(record(properties, 'VpcConfig'), 'SecurityGroupIds'),
        subnets: await subnetsOf(clients, properties, zoneByTurn(resolver, resource)),
        codeDirectory,
      });
    },
    remove: async (resource) => await lambda.remove(nameOf(resource)),
    exists: async (resource) => lambda.functions.has(nameOf(resource)),
  };
};

/**
 * Returns the function's subnet ids. An id that the lab does not know is treated as a placeholder, and replaced with
 * the subnet of the zone in which the lab runs the function.
 */
const subnetsOf = async ({ ec2 }: Clients, properties: Parameters, zone: Zone): Promise<readonly string[]> => {
  const given = texts(record(properties, 'VpcConfig'), 'SubnetIds');
  if (given.length === 0) return [];
  const { Subnets = [] } = await ec2.send(new DescribeSubnetsCommand({}));
  const own = Subnets.find(({ CidrBlock }) => CidrBlock === PLAN.subnet(zone))?.SubnetId;
  return given.map((id) => (Subnets.some(({ SubnetId }) => SubnetId === id) ? id : (own ?? id)));
};

/**
 * Chooses a zone for a function whose subnets the lab does not know. The template's VPC functions alternate between
 * zones a and b.
 */
const zoneByTurn = (resolver: Resolver, resource: Resource): Zone => {
  const inVpc = resolver.resources.filter(
    ({ type, properties }) => type === 'AWS::Lambda::Function' && properties['VpcConfig'] !== undefined,
  );
  return inVpc.findIndex(({ id }) => id === resource.id) % 2 === 0 ? 'a' : 'b';
};

const eventConfigOf = (resolver: Resolver, functionName: string): Parameters => {
  for (const resource of resolver.resources) {
    if (resource.type !== 'AWS::Lambda::EventInvokeConfig') continue;
    const resolved = resolver.propertiesOf(resource);
    if ((optionalText(resolved, 'Qualifier') ?? '$LATEST') !== '$LATEST') continue;
    if (String(resolved['FunctionName']).split(':').at(-1) === functionName) return resolved;
  }
  return {};
};

const functionSpec = (
  name: string,
  properties: Parameters,
  invoked: Parameters,
): Omit<FunctionSpec, 'namespace' | 'codeDirectory'> => {
  const variables = record(record(properties, 'Environment'), 'Variables');
  const eventAgeS = optionalNumber(invoked, 'MaximumEventAgeInSeconds') ?? EVENT_AGE_S;
  const onFailure = record(record(invoked, 'DestinationConfig'), 'OnFailure');
  return {
    name,
    handler: optionalText(properties, 'Handler') ?? '',
    isInVpc: properties['VpcConfig'] !== undefined,
    memoryMb: optionalNumber(properties, 'MemorySize') ?? MEMORY_MB,
    timeoutS: timeoutOf(name, properties),
    variables: Object.fromEntries(Object.entries(variables).map(([key, value]) => [key, String(value)])),
    role: optionalText(properties, 'Role') ?? null,
    reservedConcurrency: optionalNumber(properties, 'ReservedConcurrentExecutions') ?? null,
    retriesMax: optionalNumber(invoked, 'MaximumRetryAttempts') ?? RETRIES,
    eventAgeMaxMs: eventAgeS * 1000,
    onFailure: optionalText(onFailure, 'Destination') ?? null,
    systemLogLevel: optionalText(record(properties, 'LoggingConfig'), 'SystemLogLevel'),
  };
};

/** @throws Error if the timeout exceeds Lambda's limit of 15 minutes. */
const timeoutOf = (name: string, properties: Parameters): number => {
  const timeoutS = optionalNumber(properties, 'Timeout') ?? TIMEOUT_S;
  if (timeoutS < 1 || timeoutS > TIMEOUT_S_MAX) {
    throw new Error(`${name}: Timeout is ${timeoutS} s, and must be 1 to ${TIMEOUT_S_MAX}`);
  }
  return timeoutS;
};
