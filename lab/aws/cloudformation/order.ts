/** Orders a template's resources by their references, so that each is created after its dependencies. */
import { AwsError } from '../gateway/aws-error.ts';
import { asRecord, isRecord } from '../gateway/parameters.ts';
import type { Resource, Template } from './intrinsics.ts';

/**
 * Returns the resources in dependency order. The lab creates them one by one, whereas CloudFormation works in parallel.
 * @throws AwsError for a circular dependency.
 */
export const inOrder = (template: Template, resources: readonly Resource[]): readonly Resource[] => {
  const byId = new Map(resources.map((resource) => [resource.id, resource]));
  const sorted = new Set<Resource>();
  const visit = (resource: Resource, path: readonly string[]): void => {
    if (sorted.has(resource)) return;
    const { id } = resource;
    if (path.includes(id)) {
      const circle = path.slice(path.indexOf(id)).join(', ');
      throw new AwsError('ValidationError', `Circular dependency between resources: [${circle}]`);
    }
    for (const name of namesIn(template.Resources?.[id])) {
      const needed = byId.get(name);
      if (needed) visit(needed, [...path, id]);
    }
    sorted.add(resource);
  };
  // Schedules come last, so that none fires during a partial deployment.
  const isSchedule = ({ type }: Resource): boolean => type === 'AWS::Scheduler::Schedule';
  for (const resource of resources) if (!isSchedule(resource)) visit(resource, []);
  for (const resource of resources) visit(resource, []);
  return [...sorted];
};

/**
 * @throws AwsError if the template refers to a name that it does not declare. CloudFormation makes the same check
 *   before it deploys.
 */
export const checkNames = (template: Template): void => {
  const known = { ...template.Resources, ...template.Parameters };
  const unknown = Object.values(template.Resources ?? {})
    .flatMap(namesIn)
    .filter((name) => !name.startsWith('AWS::') && !(name in known));
  if (unknown.length === 0) return;
  const names = [...new Set(unknown)].join(', ');
  throw new AwsError(
    'ValidationError',
    `Template format error: Unresolved resource dependencies [${names}] in the Resources block of the template`,
  );
};

/** All referenced names, including parameters and pseudo parameters. */
const namesIn = (value: unknown): readonly string[] => {
  if (Array.isArray(value)) return value.flatMap(namesIn);
  if (!isRecord(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) => {
    if (key === 'Ref' || key === 'DependsOn') return [inner].flat().map(String);
    if (key === 'Fn::GetAtt') return [[inner].flat().join('.').split('.')[0] ?? ''];
    return key === 'Fn::Sub' ? substitutedIn(inner) : namesIn(inner);
  });
};

const substitutedIn = (value: unknown): readonly string[] => {
  const [text, own] = Array.isArray(value) ? value : [value];
  const names = [...String(text).matchAll(/\$\{([^!}][^.}]*)[^}]*\}/g)].map(([, name = '']) => name);
  return [...names.filter((name) => !(name in asRecord(own))), ...namesIn(own)];
};
