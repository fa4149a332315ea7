/**
 * Reads the deployed stack's resources from CloudFormation. Doctor checks the resources in this list, so adding one to
 * the stack needs no new check.
 */
import { CloudFormationClient, GetTemplateCommand, paginateListStackResources } from '@aws-sdk/client-cloudformation';
import * as v from 'valibot';
import { UnusableResponse } from '../../aws/inventory/group.ts';
import { call, pagesOf } from '../../aws/sdk/call.ts';
import type { FleetParts } from '../../aws/sdk/clients.ts';
import { RETRIED_ATTEMPTS } from '../../aws/sdk/connections.ts';
import { StackTemplate } from '../../deploy/stack-changes.ts';
import { parseJson } from '../../text/parse-json.ts';

export type Properties = Readonly<Record<string, unknown>>;

export interface StackResource {
  /** The logical id. */
  readonly id: string;
  readonly type: string;
  /** The physical id. */
  readonly name: string;
  /**
   * The resource's properties in the template. Each `Ref` is replaced with the physical ID, and the ARN of a role or a
   * function with a regular expression that matches it. The result of any other intrinsic function is unknown, and is given as
   * `undefined`.
   */
  readonly properties: Properties;
  /** The only fleet that needs the resource. Absent if all fleets need it. */
  readonly fleet?: string;
}

/** The types of which the template uses only an attribute that ends in the physical ID: an ARN, or a group's ID. */
const ENDS_IN_NAME: readonly string[] = ['AWS::IAM::Role', 'AWS::Lambda::Function', 'AWS::EC2::SecurityGroup'];

/** @throws CallFailed, UnusableResponse */
export const readStack = async (
  { options }: FleetParts['clients'],
  StackName: string,
  abortSignal: AbortSignal,
): Promise<readonly StackResource[]> => {
  const client = new CloudFormationClient(options(RETRIED_ATTEMPTS));
  const [{ TemplateBody = '' }, pages] = await Promise.all([
    call('cloudformation:GetTemplate', client.send(new GetTemplateCommand({ StackName }), { abortSignal })),
    pagesOf(
      'cloudformation:ListStackResources',
      paginateListStackResources({ client }, { StackName }, { abortSignal }),
    ),
  ]);
  const summaries = pages.flatMap(({ StackResourceSummaries = [] }) => StackResourceSummaries);
  if (summaries.some(({ ResourceStatus = '' }) => ResourceStatus.endsWith('_IN_PROGRESS')))
    throw new UnusableResponse('the stack is being updated: run doctor again afterwards');
  const template = v.safeParse(StackTemplate, parseJson(TemplateBody));
  if (!template.success) throw new UnusableResponse("the stack's template is not JSON: deploy it as it was packaged");
  const names = new Map(summaries.map((each) => [each.LogicalResourceId, each.PhysicalResourceId]));
  const resolve = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(resolve);
    if (typeof value !== 'object' || value === null) return value;
    if ('Ref' in value) return names.get(String(value.Ref));
    const [id = ''] = 'Fn::GetAtt' in value ? [value['Fn::GetAtt']].flat().map(String) : [];
    if (ENDS_IN_NAME.includes(template.output.Resources[id]?.Type ?? ''))
      return new RegExp(`(^|[/:])${names.get(id)}$`);
    return Object.keys(value).some((key) => key.startsWith('Fn::')) ? undefined : resolveAll(value);
  };
  const resolveAll = (block: object): Properties =>
    Object.fromEntries(Object.entries(block).map(([key, inner]) => [key, resolve(inner)]));
  return Object.entries(template.output.Resources).map(([id, resource]) => {
    const { fleet } = resource.Metadata;
    return {
      id,
      type: resource.Type,
      name: names.get(id) ?? id,
      properties: resolveAll(resource.Properties),
      ...(typeof fleet === 'string' && { fleet }),
    };
  });
};
