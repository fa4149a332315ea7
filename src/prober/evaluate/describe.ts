/** Describes a member's probes and their results for operators. */
import type { Memory, Pool, Probe, ProbeResult } from '../../core/model/observed/probes.ts';
import type { Canary, ClientResponses, ProbeResponses } from './responses.ts';

/** Returns one entry per probe, in the order of probing. */
export const describeResponses = (responses: ProbeResponses): ProbeResult['told'] => {
  const { tcp, port, health, view, client, canary, application, memory, safe } = responses;
  const standard = [
    {
      probe: 'tcp',
      answer: describeProbe(tcp, () => (port === undefined ? 'connects' : `connects on port ${port}`)),
    },
    { probe: 'health', answer: describeProbe(health, ({ nodeState }) => nodeState) },
    { probe: 'view', answer: describeProbe(view, ({ members }) => `lists ${members.length}`) },
    ...(client === undefined ? [] : [{ probe: 'client', answer: describeClient(client) }]),
    { probe: 'canary', answer: describeCanary(canary) },
    { probe: 'application', answer: describeProbe(application, () => 'answers') },
  ];
  const optional = [
    ...(memory === null ? [] : [{ probe: 'memory', answer: describeProbe(memory, describeMemory) }]),
    ...(safe === null ? [] : [{ probe: 'safe', answer: describeProbe(safe, (yes) => (yes ? 'yes' : 'no')) }]),
  ];
  return [...standard, ...optional];
};

const describeProbe = <T>(probe: Probe<T>, good: (value: T) => string): string => {
  const took = `${Math.round(probe.tookMs)} ms`;
  switch (probe.answer) {
    case 'ok':
      return `${good(probe.value)} in ${took}`;
    case 'silent':
      return probe.cause === 'connectTimeout' ? `no connection in ${took}` : `no answer in ${took}`;
    case 'wrong':
      return [WRONG[probe.cause], probe.detail].filter((part) => part !== '').join(': ');
  }
};

const WRONG = {
  refused: 'refused',
  closed: 'closed without an answer',
  status: 'wrong status',
  garbage: 'garbage',
  tooLarge: 'an answer without end',
} as const;

const describeClient = ({ health, view, names }: ClientResponses): string => {
  if (health.answer === 'wrong') return health.detail;
  if (health.answer === 'silent') return describeProbe(health, () => '');
  const listed = names?.members.length ?? (view.answer === 'ok' ? view.value.members.length : null);
  const listText = listed === null ? `no list: ${describeProbe(view, () => '')}` : `lists ${listed}`;
  return `${describeProbe(health, ({ nodeState }) => nodeState)}, ${listText}`;
};

const describeCanary = (canary: Canary): string => {
  switch (canary.answer) {
    case 'ok':
      return `partition ${canary.partition} in ${Math.round(canary.tookMs)} ms`;
    case 'outOfMemory':
      return `partition ${canary.partition}: out of memory`;
    case 'silent':
      return `partition ${canary.partition} silent for ${Math.round(canary.forMs)} ms`;
    case 'none':
      return ABSENT[canary.why];
  }
};

const ABSENT = {
  off: 'off',
  notConnected: 'not connected',
  noPartition: 'owns no partition',
  resting: 'waits for an earlier answer',
} as const;

const describeMemory = ({ metaspace, heapAfterGc }: Memory): string => {
  const pools = [
    ...(metaspace === null ? [] : [`metaspace ${describePool(metaspace)}`]),
    ...(heapAfterGc === null ? [] : [`heap ${describePool(heapAfterGc)}`]),
  ];
  return pools.length === 0 ? 'not told' : pools.join(', ');
};

const MIB = 1024 * 1024;

const describePool = ({ usedBytes, maxBytes }: Pool): string =>
  maxBytes === null
    ? `${Math.round(usedBytes / MIB)} MiB`
    : `${Math.round(usedBytes / MIB)} of ${Math.round(maxBytes / MIB)} MiB`;
