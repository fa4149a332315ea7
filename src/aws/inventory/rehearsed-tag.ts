/** The tag by which `quorate rehearse` tells the controller that an instance's failure is rehearsed. */
import type { Tag } from '@aws-sdk/client-ec2';
import type { Instance } from '../../core/model/observed/inventory.ts';
import { untilTag } from './until-tag.ts';

export const REHEARSED_TAG = 'quorate:rehearsing-until';

/** A value that is not a timestamp is ignored, because it would label every later failure as a rehearsal. */
export const rehearsedBy = (tags: readonly Tag[], nowMs: number): Pick<Instance, 'isRehearsed'> =>
  untilTag(tags, REHEARSED_TAG, 'instance', nowMs)?.untilMs == null ? {} : { isRehearsed: true };
