/**
 * Emulates SSM Run Command: delivers documents to the hosts, with the delays and delivery failures that can occur on
 * AWS.
 */

import { randomUUID } from 'node:crypto';
import type { Hypervisor } from '../../run/interfaces.ts';
import type { CommandRequest, Invocation, SsmSettings } from './ssm-command.ts';
import { documentsOfAws, type SsmDocument } from './ssm-document.ts';
import { createExecution, finish } from './ssm-execution.ts';
import { createMarks } from './ssm-marks.ts';

export type { Invocation };

export interface Ssm {
  readonly documents: Map<string, SsmDocument>;
  readonly settings: SsmSettings;
  send: (order: CommandRequest) => Invocation;
  find: (commandId: string, instanceId: string) => Invocation | undefined;
  all: () => readonly Invocation[];
  /** Blocks delivery of an instance's commands, or only of one document's. @returns a function that releases them. */
  hold: (instanceId: string, document?: string) => () => void;
  /**
   * Makes a document exit with code 1 on an instance, before its script begins. @returns a function that ends the
   * fault.
   */
  fail: (instanceId: string, document: string) => () => void;
  /** Whether all commands for the instance are blocked, as when its agent is not connected. */
  isHeld: (instanceId: string) => boolean;
  stop: () => void;
}

export interface SsmParts {
  readonly hypervisor: Hypervisor;
  readonly settings: SsmSettings;
  readonly sleep: (ms: number) => Promise<unknown>;
}

export const createSsm = ({ hypervisor, settings, sleep }: SsmParts): Ssm => {
  const invocations = new Map<string, Invocation>();
  const held = createMarks();
  const failing = createMarks();
  // Whatever state EC2 reports, the agent of a host that is shutting down fetches commands until the host is off.
  const isReachable = ({ instanceId: id, document }: Invocation): boolean =>
    !held.has(id) && !held.has(id, document) && hypervisor.isOn(id) && hypervisor.hasAgent(id);

  const execute = createExecution({
    hypervisor,
    settings,
    sleep,
    isReachable,
    invocationsOf: (id) => [...invocations.values()].filter(({ commandId }) => commandId === id),
    isFailing: ({ instanceId, document }) => failing.has(instanceId, document),
  });
  return {
    documents: documentsOfAws(),
    settings,
    send: (order) => {
      const { commandId, instanceId, document, comment } = order;
      const about = { commandId, instanceId, document, comment };
      const invocation = { ...about, ...fresh(), requestedAtMs: Date.now() };
      invocations.set(`${commandId} ${instanceId}`, invocation);
      execute(order, invocation).catch((error: unknown) => {
        invocation.stderr = String(error);
        finish(invocation, 'Failed', 'Failed');
      });
      return invocation;
    },
    find: (commandId, instanceId) => invocations.get(`${commandId} ${instanceId}`),
    all: () => [...invocations.values()],
    isHeld: (id) => held.has(id),
    hold: held.add,
    fail: failing.add,
    stop: () => {
      for (const invocation of invocations.values()) invocation.abort.abort();
    },
  };
};

export const newCommandId = (): string => randomUUID();

type Fresh = Omit<Invocation, 'commandId' | 'instanceId' | 'document' | 'comment' | 'requestedAtMs'>;

const fresh = (): Fresh => ({
  abort: new AbortController(),
  state: 'Pending',
  details: 'Pending',
  startedAtMs: null,
  endedAtMs: null,
  exitCode: -1,
  stdout: '',
  stderr: '',
});
