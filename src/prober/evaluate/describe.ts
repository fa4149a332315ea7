/** Describes a member's probes and their results for operators. */
import type { Memory, Pool, Probe, ProbeResult } from '../../core/model/observed/probes.ts';
import type { Canary, ClientSight, ProbeResponses } from './responses.ts';

/** Returns one entry per probe, in the order of probing. */
export const toldBy = (sight: ProbeResponses): ProbeResult['told'] => {
  const { tcp, port, health, view, client, canary, application, memory, safe } = sight;
  const said = [
    {
      probe: 'tcp',
      answer: wordsOf(tcp, () => (port === undefined ? 'connects' : `connects on port ${port}`)),
    },
    { probe: 'health', answer: wordsOf(health, ({ nodeState }) => nodeState) },
    { probe: 'view', answer: wordsOf(view, ({ members }) => `lists ${members.length}`) },
    ...(client === undefined ? [] : [{ probe: 'client', answer: clientWords(client) }]),
    { probe: 'canary', answer: canaryWords(canary) },
    { probe: 'application', answer: wordsOf(application, () => 'answers') },
  ];
  const more = [
    ...(memory === null ? [] : [{ probe: 'memory', answer: wordsOf(memory, memoryWords) }]),
    ...(safe === null ? [] : [{ probe: 'safe', answer: wordsOf(safe, (yes) => (yes ? 'yes' : 'no')) }]),
  ];
  return [...said, ...more];
};

const wordsOf = <T>(probe: Probe<T>, good: (value: T) => string): string => {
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

const clientWords = ({ health, view, names }: ClientSight): string => {
  if (health.answer === 'wrong') return health.detail;
  if (health.answer === 'silent') return wordsOf(health, () => '');
  const listed = names?.members.length ?? (view.answer === 'ok' ? view.value.members.length : null);
  const told = listed === null ? `no list: ${wordsOf(view, () => '')}` : `lists ${listed}`;
  return `${wordsOf(health, ({ nodeState }) => nodeState)}, ${told}`;
};

const canaryWords = (canary: Canary): string => {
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

const memoryWords = ({ metaspace, heapAfterGc }: Memory): string => {
  const pools = [
    ...(metaspace === null ? [] : [`metaspace ${poolWords(metaspace)}`]),
    ...(heapAfterGc === null ? [] : [`heap ${poolWords(heapAfterGc)}`]),
  ];
  return pools.length === 0 ? 'not told' : pools.join(', ');
};

const MIB = 1024 * 1024;

const poolWords = ({ usedBytes, maxBytes }: Pool): string =>
  maxBytes === null
    ? `${Math.round(usedBytes / MIB)} MiB`
    : `${Math.round(usedBytes / MIB)} of ${Math.round(maxBytes / MIB)} MiB`;
