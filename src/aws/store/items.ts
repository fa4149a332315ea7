/** Reads and updates single items of the DynamoDB state table, with one request each. */
import {
  type AttributeValue,
  ConditionalCheckFailedException,
  type DynamoDBClient,
  GetItemCommand,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb';
import { call } from '../sdk/call.ts';

export type Item = Readonly<Record<string, AttributeValue>>;

/** Clients for the state table, without and with retries. */
export interface TableClients {
  readonly once: { readonly dynamo: DynamoDBClient };
  readonly retried: { readonly dynamo: DynamoDBClient };
}

interface ItemKey {
  readonly table: string;
  /** The item's key. */
  readonly pk: string;
}

interface ItemUpdate {
  /** Condition expression. `#name` refers to the attribute of that name, and `:name` to the value. */
  readonly onlyIf?: string;
  readonly update: string;
  /** Values that neither expression uses are not sent, because DynamoDB would reject them. */
  readonly values: Readonly<Record<string, AttributeValue | string | number | undefined>>;
  /**
   * Makes DynamoDB return the updated item. The restricted IAM permission for `quorate pause` does not allow this
   * (infra/stack/roles.yml).
   */
  readonly isTold?: true;
}

const keyOf = ({ table, pk }: ItemKey) => ({ TableName: table, Key: { pk: { S: pk } } });

/** @returns `null`: there is no such item. @throws CallFailed */
export const readItem = async (
  dynamo: Pick<DynamoDBClient, 'send'>,
  itemKey: ItemKey,
  abortSignal: AbortSignal,
): Promise<Item | null> => {
  const command = new GetItemCommand({ ...keyOf(itemKey), ConsistentRead: true });
  const { Item = null } = await call('dynamodb:GetItem', dynamo.send(command, { abortSignal }));
  return Item;
};

/**
 * @returns `refused` if the `onlyIf` condition does not hold
 * @throws CallFailed
 */
export const changeItem = async (
  dynamo: Pick<DynamoDBClient, 'send'>,
  itemKey: ItemKey,
  { onlyIf, update, values, isTold }: ItemUpdate,
  abortSignal: AbortSignal,
): Promise<Item | 'refused'> => {
  const used = new Set([onlyIf, update].join(' ').match(/[#:]\w+/g));
  const names = [...used].filter((each) => each.startsWith('#'));
  const command = new UpdateItemCommand({
    ...keyOf(itemKey),
    ConditionExpression: onlyIf,
    UpdateExpression: update,
    ExpressionAttributeNames: Object.fromEntries(names.map((each) => [each, each.slice(1)])),
    ExpressionAttributeValues: Object.fromEntries(
      Object.entries(values).flatMap(([name, value]) =>
        used.has(`:${name}`) && value !== undefined ? [[`:${name}`, attributeOf(value)]] : [],
      ),
    ),
    ReturnValues: isTold ? 'ALL_NEW' : 'NONE',
  });
  const sent = dynamo.send(command, { abortSignal }).then(
    ({ Attributes = {} }) => Attributes,
    (error: unknown) => {
      if (error instanceof ConditionalCheckFailedException) return 'refused' as const;
      throw error;
    },
  );
  return await call('dynamodb:UpdateItem', sent);
};

const attributeOf = (value: AttributeValue | string | number): AttributeValue => {
  if (typeof value === 'string') return { S: value };
  return typeof value === 'number' ? { N: `${value}` } : value;
};
