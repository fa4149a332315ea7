/** Formats one probe round: each member's probes, their protocols and the responses. */
import type { Evidence } from '../../views/evidence.ts';
import type { ProbeReport } from '../../views/probe.ts';
import { labelled } from '../shared/layout.ts';
import { type Colour, paint, type Terminal } from '../shared/terminal.ts';

type Round = ProbeReport['nodes'][number]['round'];

const COLOURS: Readonly<Record<Round, Colour>> = {
  works: 'green',
  fails: 'red',
  unseen: 'yellow',
};

export const probeLines = ({ fleet, nodes, blind }: ProbeReport, terminal: Terminal): readonly string[] => [
  `${paint(terminal, 'bold', fleet)}  one round, ${nodes.length} ${nodes.length === 1 ? 'node' : 'nodes'}`,
  ...nodes.flatMap(({ instanceId, address, round, evidence }) => [
    '',
    `${paint(terminal, 'bold', instanceId)}  ${address}  ${paint(terminal, COLOURS[round], wordOf(round, evidence))}`,
    ...evidence.flatMap(observerLines),
  ]),
  ...(blind.length === 0 ? [] : ['', ...labelled('note', `${blind.join(' and ')} saw nothing`)]),
];

/** A member whose response could not be parsed was still reached, so it is not labelled `unseen`. */
const wordOf = (round: Round, evidence: readonly Evidence[]): string =>
  round === 'unseen' && evidence.some(({ answers }) => answers.length > 0) ? UNREAD : round;

const UNREAD = 'cannot be read';

const observerLines = ({ observer, says, answers }: Evidence): readonly string[] => [
  `  ${observer}: ${says === 'unseen' && answers.length > 0 ? UNREAD : says}`,
  ...answers.flatMap(({ probe, answer }) => labelled(`    ${ASKED[probe] ?? probe}`, answer, INDENT)),
];

const INDENT = 26;

/** The display label of each probe: its protocol and what it requests. */
const ASKED: Readonly<Record<string, string>> = {
  tcp: 'TCP connection',
  health: 'REST API: health',
  view: 'REST API: members',
  client: 'Hazelcast client',
  canary: 'canary: one read',
  application: 'application: HTTP',
  memory: 'metrics: memory',
  safe: 'backups in sync',
};
