/** Doctor's checks that the group's size is supported, and that the functions have the memory for it. */
import { describeOversize, describeUnreplicated, MEMBERS_MAX, OVERSIZE_REMEDY } from '../../core/model/size-limits.ts';
import { describeMemory, memoryToRaise } from '../../deploy/memory.ts';
import type { CheckContext } from '../context.ts';
import { REDEPLOY } from '../fixes.ts';
import { type Check, failed, warning } from '../report.ts';

/** The present size fails a check. The maximum size only warns, because many groups never come near theirs. */
export const sizeProblems = (context: CheckContext): readonly Check[] => {
  const size = Math.max(context.group.desired, context.members.length);
  return [...limitProblems(context, size), ...memoryProblems(context, size)];
};

const limitProblems = ({ group: { max }, fleet }: CheckContext, size: number): readonly Check[] => {
  const oversize = describeOversize(size);
  if (oversize === null) {
    const detail = `the group may grow to ${max} instances, and at most ${MEMBERS_MAX} are supported: lower its maximum size`;
    return max > MEMBERS_MAX ? [warning('maximum-size', detail)] : [];
  }
  const effects = [
    'it is still watched, but remediation may be late',
    ...(fleet.sessions === null ? [] : [describeUnreplicated(size) ?? 'a switchover is refused']),
  ];
  return [failed('group-size', `${oversize}; ${effects.join(', and ')}`, OVERSIZE_REMEDY)];
};

const memoryProblems = ({ group: { max }, own: { memory } }: CheckContext, size: number): readonly Check[] => {
  const needed = memoryToRaise(size, memory);
  if (needed.length > 0) {
    const given = needed.map(([field]) => `${FUNCTIONS[field]} ${memory[field]} MB`).join(' and ');
    const detail = `${given}: too little for ${size} instances, so remediation may be late`;
    return [failed('function-memory', detail, `set ${describeMemory(needed)}, ${REDEPLOY}`)];
  }
  const largest = Math.min(max, MEMBERS_MAX);
  const later = memoryToRaise(largest, memory);
  const detail = `the group may grow to ${largest} instances, which need ${describeMemory(later)}`;
  return later.length === 0 ? [] : [warning('maximum-memory', detail)];
};

const FUNCTIONS = { watcherMemory: 'the controller has', proberMemory: 'the probers have' } as const;
