/** Deploys a version of a stack, rolls it back on failure, or deletes the stack. None of these functions rejects. */
import { randomUUID } from 'node:crypto';
import { reasonOf } from '../../namespaces/command.ts';
import { AwsError } from '../gateway/aws-error.ts';
import type { Resource } from './intrinsics.ts';
import type { Kind, ResourceAction } from './kind.ts';
import { type Change, type ChangeSet, enter, note, policyOf, type Stack, type Version } from './stack.ts';

type Verb = 'CREATE' | 'UPDATE' | 'DELETE';

/** @returns whether the step succeeded */
const step = async (
  stack: Stack,
  { kinds, resolver }: Version,
  resource: Resource,
  { verb, act }: { readonly verb: Verb; readonly act: (kind: Kind) => ResourceAction | undefined },
): Promise<boolean> => {
  const physicalId = resolver.idOf(resource);
  // A resource has no physical id before it is created.
  note(stack, resource, verb === 'CREATE' ? '' : physicalId, { status: `${verb}_IN_PROGRESS` });
  try {
    const kind = kinds[resource.type];
    await (kind && act(kind))?.(resource, resolver.propertiesOf(resource));
    note(stack, resource, resolver.idOf(resource), { status: `${verb}_COMPLETE` });
    return true;
  } catch (error) {
    note(stack, resource, physicalId, { status: `${verb}_FAILED`, reason: sentenceOf(error) });
    return false;
  }
};

/** Formats an error message as CloudFormation's resource handlers do. */
const sentenceOf = (error: unknown): string => {
  const code = error instanceof AwsError ? error.code : 'GeneralServiceException';
  return `Resource handler returned message: "${reasonOf(error)}" (RequestToken: ${randomUUID()}, HandlerErrorCode: ${code})`;
};

const create = async (stack: Stack, version: Version, resource: Resource): Promise<boolean> =>
  await step(stack, version, resource, { verb: 'CREATE', act: (kind) => kind.create });

const update = async (stack: Stack, version: Version, resource: Resource): Promise<boolean> =>
  await step(stack, version, resource, {
    verb: 'UPDATE',
    act: (kind) => kind.update ?? kind.create,
  });

const remove = async (stack: Stack, version: Version, resource: Resource): Promise<boolean> =>
  await step(stack, version, resource, { verb: 'DELETE', act: (kind) => kind.remove });

const keep = (stack: Stack, { resolver }: Version, resource: Resource): void =>
  note(stack, resource, resolver.idOf(resource), { status: 'DELETE_SKIPPED' });

export const deploy = async (
  stack: Stack,
  { version, changes }: Pick<ChangeSet, 'version' | 'changes'>,
): Promise<void> => {
  const verb = stack.version === null ? 'CREATE' : 'UPDATE';
  enter(stack, `${verb}_IN_PROGRESS`, 'User Initiated');
  stack.changedAtMs = Date.now();
  const made: Change[] = [];
  for (const change of changes) {
    if (change.action === 'Remove') continue;
    if (await make(stack, version, change)) {
      made.push(change);
      continue;
    }
    await rollBack(stack, version, { made, failed: change });
    return;
  }
  if (stack.version !== null) await cleanUp(stack, stack.version, changes);
  stack.version = version;
  enter(stack, `${verb}_COMPLETE`);
};

const make = async (stack: Stack, version: Version, change: Change): Promise<boolean> => {
  const { action, resource, isReplaced } = change;
  if (action === 'Import') {
    note(stack, resource, version.resolver.idOf(resource), { status: 'IMPORT_COMPLETE' });
    return true;
  }
  return action === 'Add' || isReplaced
    ? await create(stack, version, resource)
    : await update(stack, version, resource);
};

/**
 * After a successful update, deletes the resources that were replaced or are no longer declared. A failure here causes
 * no rollback.
 */
const cleanUp = async (stack: Stack, former: Version, changes: readonly Change[]): Promise<void> => {
  enter(stack, 'UPDATE_COMPLETE_CLEANUP_IN_PROGRESS');
  for (const { action, before, isReplaced } of changes) {
    if (before === null || (action !== 'Remove' && !isReplaced)) continue;
    const which = isReplaced ? 'UpdateReplacePolicy' : 'DeletionPolicy';
    if (policyOf(former, before.id, which).startsWith('Retain')) keep(stack, former, before);
    else await remove(stack, former, before);
  }
};

const rollBack = async (
  stack: Stack,
  version: Version,
  { made, failed }: { readonly made: readonly Change[]; readonly failed: Change },
): Promise<void> => {
  const { version: former } = stack;
  const prefix = former === null ? '' : 'UPDATE_';
  const verb = failed.before === null ? 'create' : 'update';
  const reason = `The following resource(s) failed to ${verb}: [${failed.resource.id}]. `;
  enter(stack, `${prefix}ROLLBACK_IN_PROGRESS`, reason);
  const backwards = made.toReversed();
  for (const { before, isReplaced } of [failed, ...backwards]) {
    if (former !== null && before !== null && !isReplaced) await update(stack, former, before);
  }
  if (former !== null) enter(stack, 'UPDATE_ROLLBACK_COMPLETE_CLEANUP_IN_PROGRESS');
  for (const { action, resource, isReplaced } of backwards) {
    if (action !== 'Add' && !isReplaced) continue;
    // `RetainExceptOnCreate` retains nothing here, because the operation that created the resource is being rolled
    // back.
    if (policyOf(version, resource.id, 'DeletionPolicy') === 'Retain') {
      keep(stack, version, resource);
    } else await remove(stack, version, resource);
  }
  enter(stack, `${prefix}ROLLBACK_COMPLETE`);
};

export const deleteStack = async (stack: Stack): Promise<void> => {
  enter(stack, 'DELETE_IN_PROGRESS', 'User Initiated');
  const { version } = stack;
  const failed: string[] = [];
  for (const resource of version?.resources.toReversed() ?? []) {
    if (version === null || stack.resources.get(resource.id)?.status === 'DELETE_COMPLETE') continue;
    if (policyOf(version, resource.id, 'DeletionPolicy').startsWith('Retain')) {
      keep(stack, version, resource);
    } else if (!(await remove(stack, version, resource))) failed.push(resource.id);
  }
  if (failed.length === 0) enter(stack, 'DELETE_COMPLETE');
  else {
    const reason = `The following resource(s) failed to delete: [${failed.join(', ')}]. `;
    enter(stack, 'DELETE_FAILED', reason);
  }
};
