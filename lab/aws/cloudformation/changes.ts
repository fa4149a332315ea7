/** Computes the resource changes and name conflicts of a CloudFormation change set. */
import { isDeepStrictEqual } from 'node:util';
import type { Resource } from './intrinsics.ts';
import type { Change, Version } from './stack.ts';

/** The changes in execution order, with removals last. */
export const changesBetween = (
  before: Version | null,
  after: Version,
  isImported: (resource: Resource) => boolean,
): readonly Change[] => {
  const deployed = new Map(before?.resources.map((resource) => [resource.id, resource]));
  const made = after.resources.flatMap((resource): readonly Change[] => {
    const former = deployed.get(resource.id);
    if (before === null || former === undefined) {
      const action = isImported(resource) ? 'Import' : 'Add';
      return [{ action, resource, before: null, isReplaced: false }];
    }
    const isReplaced = former.type !== resource.type || before.resolver.idOf(former) !== after.resolver.idOf(resource);
    const isSame = isDeepStrictEqual(before.resolver.propertiesOf(former), after.resolver.propertiesOf(resource));
    if (isSame && !isReplaced) return [];
    return [{ action: 'Modify', resource, before: former, isReplaced }];
  });
  const kept = new Set(after.resources.map(({ id }) => id));
  const removed = (before?.resources ?? [])
    .filter(({ id }) => !kept.has(id))
    .toReversed()
    .map(
      (resource): Change => ({
        action: 'Remove',
        resource,
        before: resource,
        isReplaced: false,
      }),
    );
  return [...made, ...removed];
};

/**
 * Finds names that are already taken, as CloudFormation does before it accepts a change set. @returns messages by
 * logical id
 */
export const findConflicts = async (
  { kinds, resolver }: Version,
  changes: readonly Change[],
): Promise<Readonly<Record<string, string>>> => {
  const problems: Record<string, string> = {};
  for (const { action, resource, isReplaced } of changes) {
    const { id, type } = resource;
    if (action !== 'Add' && !isReplaced) continue;
    if ((await kinds[type]?.exists?.(resource)) !== true) continue;
    problems[id] = `Resource of type '${type}' with identifier '${resolver.nameOf(resource)}' already exists.`;
  }
  return problems;
};
