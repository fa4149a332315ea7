/**
 * Compresses text. DynamoDB charges per KB written, and the lease holder writes its state every 5 s. A row a third of
 * the size costs a third as much, and three times as many members fit into an item.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import type { AttributeValue } from '@aws-sdk/client-dynamodb';

/**
 * The maximum size of a text after decompression. The largest state is that of 1,000 members as version 0.4 wrote it,
 * each with a list of all members: 27 MB, which compresses to 0.3 MB and just fits DynamoDB's 0.4 MB item limit.
 * Anything larger was not written by Quorate.
 */
const LENGTH_MAX = 32 * 1024 * 1024;

export const packed = (text: string): AttributeValue => ({ B: deflateRawSync(text) });

/**
 * @returns the decompressed text. A value that is neither text nor valid compressed data is returned unchanged, so that
 * validation rejects it instead of treating it as absent.
 */
export const unpacked = (value: AttributeValue): unknown => {
  if (value.B === undefined) return value.S ?? value;
  try {
    return inflateRawSync(value.B, { maxOutputLength: LENGTH_MAX }).toString();
  } catch {
    return value;
  }
};
