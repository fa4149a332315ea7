/** One round of probes for people: what each node was asked, by which way, and what came back. */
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

/** A node that answered and could not be read was seen. */
const wordOf = (round: Round, evidence: readonly Evidence[]): string =>
  round === 'unseen' && evidence.some(({ answers }) => answers.length > 0) ? UNREAD : round;

const UNREAD = 'cannot be read';

const observerLines = ({ observer, says, answers }: Evidence): readonly string[] => [
  `  ${observer}: ${says === 'unseen' && answers.length > 0 ? UNREAD : says}`,
  ...answers.flatMap(({ probe, answer }) => labelled(`    ${ASKED[probe] ?? probe}`, answer, INDENT)),
];

const INDENT = 26;

/** What was asked, and by which way. */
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
