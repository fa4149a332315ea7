/**
 * A Compact value refers to its schema by ID, and a cluster without that schema cannot read the value. Each schema is
 * therefore sent to the target before the first value that needs it. So are the schemas of nested records, whose IDs
 * appear only in the record itself.
 */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { Bytes, SchemaText } from '../replication/ports.ts';
import { type Member, type Members, tryAsk } from './members.ts';
import { dataOf, insideOf, type Long, library, type Schema } from './wire.ts';

export interface Schemas {
  /** Delivers the schemas that an entry needs. After an error the entry must not be written. Never rejects. */
  readonly bring: (key: Bytes, value: Bytes) => Promise<Fallible<null>>;
}

/** Delivers a schema to the target. Never rejects. */
type Deliver = (schema: Schema) => Promise<Fallible<null>>;

const TYPE_AT = 4;
const COMPACT = -55;
const SCHEMA_AT = 8;
/** The `FieldKind` values for a nested record and for an array of records. */
const RECORDS = new Set([29, 30]);
const DEADLINE_MS = 3_000;
/** Sending is retried because a member that has just joined may be missing from the first response. */
const SEND = { tries: 10, pauseMs: 200 };
/** Sessions are assumed not to be nested more deeply than this. */
const DEPTH_MAX = 64;

const DONE = { ok: true, value: null } as const;

/** Copies schemas from the source to the target. */
export const createSchemas = (source: Members, target: Members): Schemas =>
  schemasOf(source, async (schema) => await sendSchema(target, schema));

/** Collects the source's schemas, which are stored with a snapshot. */
export const createSchemaBook = (source: Members): Schemas & { readonly all: () => readonly SchemaText[] } => {
  const found: SchemaText[] = [];
  const schemas = schemasOf(source, async ({ typeName, fields }) => {
    const plain = fields.map(({ fieldName, kind }) => ({ fieldName, kind }));
    found.push({ typeName, fields: plain });
    return DONE;
  });
  return { ...schemas, all: () => found };
};

/** Sends stored schemas to every member of the target. Never rejects. */
export const sendSchemas = async (target: Members, schemas: readonly SchemaText[]): Promise<Fallible<null>> => {
  for (const each of schemas) {
    const sent = await sendSchema(target, each);
    if (!sent.ok) return sent;
  }
  return DONE;
};

const schemasOf = (source: Members, deliver: Deliver): Schemas => {
  /** The IDs (as bytes) of delivered schemas without nested records. Their values need not be inspected again. */
  const flat = new Set<string>();
  const bringing = new Map<string, Promise<Fallible<Schema>>>();
  const bringOne = async (reader: Member, id: Long): Promise<Fallible<Schema>> => {
    const name = id.toString();
    const begun = bringing.get(name) ?? fetchSchema(reader, id, deliver);
    bringing.set(name, begun);
    const brought = await begun;
    if (!brought.ok) bringing.delete(name);
    return brought;
  };
  const bring = async (bytes: Bytes): Promise<Fallible<null>> => {
    if (bytes.length < SCHEMA_AT + 8 || bytes.readInt32BE(TYPE_AT) !== COMPACT) return DONE;
    const own = bytes.toString('latin1', SCHEMA_AT, SCHEMA_AT + 8);
    if (flat.has(own)) return DONE;
    const [reader] = source.all();
    if (reader === undefined) return { ok: false, error: 'no member to ask for a schema' };
    for (let depth = 0; depth < DEPTH_MAX; depth += 1) {
      const missing = missingIn(reader, bytes);
      if (missing === null) return DONE;
      const brought = await bringOne(reader, missing);
      if (!brought.ok) return brought;
      insideOf(reader.client).schemaService.putIfAbsent(brought.value);
      const isFlat = !brought.value.fields.some(({ kind }) => RECORDS.has(kind));
      if (depth === 0 && isFlat) {
        flat.add(own);
        return DONE;
      }
    }
    return { ok: false, error: 'a record with too many schemas' };
  };
  return {
    bring: async (key, value) => {
      const brought = await bring(key);
      return brought.ok ? await bring(value) : brought;
    },
  };
};

/**
 * The ID of the first schema that the client needs to deserialize the value and does not have. The value is discarded.
 */
const missingIn = ({ client }: Member, bytes: Bytes): Long | null => {
  try {
    insideOf(client).getSerializationService().toObject(dataOf(bytes));
    return null;
  } catch (error) {
    if (error instanceof Error && 'schemaId' in error) {
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- SchemaNotFoundError, undeclared
      return error.schemaId as Long;
    }
    // No other deserialization error indicates a missing schema.
    return null;
  }
};

const fetchSchema = async (reader: Member, id: Long, deliver: Deliver): Promise<Fallible<Schema>> => {
  const asked = library.ClientFetchSchemaCodec.encodeRequest(id);
  const answer = await tryAsk(reader, asked, { partition: -1, deadlineMs: DEADLINE_MS });
  if (!answer.ok) return answer;
  const schema = library.ClientFetchSchemaCodec.decodeResponse(answer.value);
  if (schema === null) return { ok: false, error: `the old side has no schema ${id.toString()}` };
  const delivered = await deliver(schema);
  return delivered.ok ? { ok: true, value: schema } : delivered;
};

const sendSchema = async (target: Members, schema: SchemaText): Promise<Fallible<null>> => {
  for (let tries = 0; tries < SEND.tries; tries += 1) {
    const [writer] = target.all();
    if (writer !== undefined && (await isKnownTo(writer, schema))) return DONE;
    await new Promise((resolve) => setTimeout(resolve, SEND.pauseMs));
  }
  return { ok: false, error: `the new side does not take the schema of ${schema.typeName}` };
};

/** Sends the schema, and returns whether every member of the target cluster has it. */
const isKnownTo = async (writer: Member, schema: SchemaText): Promise<boolean> => {
  const request = library.ClientSendSchemaCodec.encodeRequest(schema);
  const sent = await tryAsk(writer, request, { partition: -1, deadlineMs: DEADLINE_MS });
  if (!sent.ok) return false;
  const codec = library.ClientSendSchemaCodec;
  const knowing = new Set([...codec.decodeResponse(sent.value)].map((uuid) => uuid.toString()));
  return writer.client
    .getCluster()
    .getMembers()
    .every(({ uuid }) => knowing.has(uuid.toString()));
};
