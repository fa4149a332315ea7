/**
 * Text in a fraction of its size. DynamoDB charges for each KB of an item that is written, and the holder of the lease
 * writes its state every 5 s: a third of the row is a third of the bill, and three times as many nodes fit into an item.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { AttributeValue } from '@aws-sdk/client-dynamodb';

/** Each node's memory has the list of all: of 1,000 nodes it is 27 MB, and packed 0.3 of an item's 0.4. More was not packed by us. */
const LENGTH_MAX = 32 * 1024 * 1024;

export const packed = (text: string): AttributeValue => ({ B: deflateRawSync(text) });

/** @returns the text; anything else as it is, so that it is found wanting and not taken for "absent". */
export const unpacked = (value: AttributeValue): unknown => {
  if (value.B === undefined) return value.S ?? value;
  try {
    return inflateRawSync(value.B, { maxOutputLength: LENGTH_MAX }).toString();
  } catch {
    return value;
  }
};
