/** The tag by which `quorate rehearse` tells the controller that an instance's failure is rehearsed. */
import type { Tag } from '@aws-sdk/client-ec2';
import type { Instance } from '../../core/model/observed/inventory.ts';
import { untilTag } from './until-tag.ts';

export const REHEARSED_TAG = 'quorate:rehearsing-until';

/**
 * Marks the instance as part of a rehearsal until the time in its tag. A value that is not a timestamp is ignored: it
 * would never expire, so every later failure would be labeled as a rehearsal.
 */
export const rehearsedBy = (tags: readonly Tag[], nowMs: number): Pick<Instance, 'isRehearsed'> =>
  untilTag(tags, REHEARSED_TAG, 'instance', nowMs)?.untilMs == null ? {} : { isRehearsed: true };
