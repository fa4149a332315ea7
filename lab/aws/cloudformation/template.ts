/**
 * Deploys a generated CloudFormation template directly, with its code from a folder, and without a change set or
 * bucket.
 */

import type { Parameters } from '../gateway/parameters.ts';
import { createResolver, type Resolver, type Template } from './intrinsics.ts';
import { createKinds, type KindParts } from './kinds.ts';
import { inOrder } from './order.ts';
import type { Stacks } from './stacks.ts';

export interface DeployOptions {
  /** The folder that the handlers' paths are relative to. */
  readonly codeDirectory: string;
  /** Values for the template's parameters. */
  readonly parameters?: Parameters;
  /** If `false`, functions run in the lab's own network namespace. */
  readonly usesNamespaces?: boolean;
}

export interface Deployment {
  /** Physical names by logical id. */
  readonly names: Readonly<Record<string, string>>;
  readonly functions: readonly string[];
  readonly schedules: readonly string[];
  readonly documents: readonly string[];
  readonly alarms: readonly string[];
  /** Resources that the lab keeps but does not act on. */
  readonly inert: readonly { readonly id: string; readonly type: string }[];
}

/** @throws when the template needs something that the lab does not emulate. */
export const deployTemplate = async (
  template: Template,
  { codeDirectory, parameters = {}, usesNamespaces = true }: DeployOptions,
  parts: KindParts,
  stacks: Pick<Stacks, 'adopt'>,
): Promise<Deployment> => {
  const resolver = createResolver(template, parameters);
  const install = async (): Promise<string> => codeDirectory;
  const kinds = createKinds(resolver, { install, usesNamespaces }, parts);
  const inert: Deployment['inert'][number][] = [];
  const resources = inOrder(template, resolver.resources);
  for (const resource of resources) {
    const kind = kinds[resource.type];
    if (kind === undefined) inert.push({ id: resource.id, type: resource.type });
    else await kind.create(resource, resolver.propertiesOf(resource));
  }
  stacks.adopt({
    body: JSON.stringify(template),
    template,
    parameters,
    resolver,
    resources,
    kinds,
  });
  return summary(resolver, inert);
};

const namesOfType = ({ resources, nameOf }: Resolver, type: string): readonly string[] =>
  resources.filter((resource) => resource.type === type).map(nameOf);

const summary = (resolver: Resolver, inert: Deployment['inert']): Deployment => {
  const { resources, nameOf } = resolver;
  return {
    names: Object.fromEntries(resources.map((resource) => [resource.id, nameOf(resource)])),
    functions: namesOfType(resolver, 'AWS::Lambda::Function'),
    schedules: namesOfType(resolver, 'AWS::Scheduler::Schedule'),
    documents: namesOfType(resolver, 'AWS::SSM::Document'),
    alarms: namesOfType(resolver, 'AWS::CloudWatch::Alarm'),
    inert,
  };
};
