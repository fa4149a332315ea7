/** Tags that protect an instance from Quorate. They are set by `quorate keep` or any other program. */
import type { Tag } from '@aws-sdk/client-ec2';
import type { Instance } from '../../core/model/observed/inventory.ts';
import { quoted } from '../../text/printable.ts';
import { untilTag } from './until-tag.ts';

export const KEEP_TAG = 'quorate:keep-until';
/** Optional tag: who protected the instance, and why. */
export const KEEP_REASON_TAG = 'quorate:keep-reason';

export const protectionFromTags = (tags: readonly Tag[], nowMs: number): Pick<Instance, 'kept'> => {
  const tag = untilTag(tags, KEEP_TAG, 'instance', nowMs);
  if (tag === null) return {};
  const reasonTag = tags.find(({ Key }) => Key === KEEP_REASON_TAG)?.Value ?? '';
  const { untilMs, says } = tag;
  const reason = untilMs === null || reasonTag === '' ? says : quoted(reasonTag);
  return { kept: { reason, untilMs } };
};
