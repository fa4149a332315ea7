import { afterAll, beforeAll, beforeEach, vi } from 'vitest';
import { type AwsClients, createClients } from '../../../src/aws/sdk/clients.ts';
import { awsEnvironment } from './listen.ts';
import { startWireServer, type WireAnswer, type WireAnswers, type WireServer } from './wire-server.ts';

interface Wired {
  readonly wire: () => WireServer;
  readonly clients: () => AwsClients;
  /** The inputs received for one operation, in order. */
  readonly inputsOf: (action: string) => readonly Readonly<Record<string, unknown>>[];
  /** Overrides the default responses for this test. */
  readonly answer: (answers: Readonly<Record<string, WireAnswers>>) => void;
}

/** Connects real SDK clients to a mock AWS endpoint for one test file. The responses are reset before each test. */
export const useWire = (answers: () => Record<string, WireAnswer>): Wired => {
  let server: WireServer | null = null;
  let clients: AwsClients | null = null;
  const started = <T>(part: T | null): T => {
    if (part === null) throw new Error('only inside a test');
    return part;
  };
  beforeAll(async () => {
    server = await startWireServer();
    for (const [name, value] of Object.entries(awsEnvironment(server.endpoint))) {
      vi.stubEnv(name, value);
    }
    clients = createClients();
  });
  beforeEach(() => {
    const wire = started(server);
    wire.calls.length = 0;
    wire.answers = answers();
  });
  afterAll(() => {
    clients?.destroy();
    server?.close();
    vi.unstubAllEnvs();
  });
  return {
    wire: () => started(server),
    clients: () => started(clients),
    inputsOf: (action) =>
      started(server)
        .calls.filter((call) => call.action === action)
        .map((call) => call.input),
    answer: (given) => {
      Object.assign(started(server).answers, given);
    },
  };
};
