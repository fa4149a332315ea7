/** Formats `failover --dry-run`: the failover path, its steps and the expected loss. */

import { describeMapSize, type MapSize, otherMapsInUse, UNNAMED_REMEDY } from '../../core/model/map-sizes.ts';
import { quorateCommand } from '../../core/shell.ts';
import type { FailoverReport } from '../../views/failover.ts';
import { labelled, listed } from '../shared/layout.ts';
import { paint, type Terminal } from '../shared/terminal.ts';
import { caveatLines, headLines, safetyBlockLines } from './report-lines.ts';

const PATHS: Readonly<Record<FailoverReport['path'], string>> = {
  move: 'failover to the standby group',
  rebuild: 'rebuilt in place',
};

/** Describes whether the command would be accepted, and how to run it. */
const describeAcceptance = ({ kind, answer }: FailoverReport, terminal: Terminal, flags: string): string => {
  switch (answer.status) {
    case 'accepted': {
      const command = quorateCommand('failover', flags, kind === 'move' ? '--planned' : '', '--reason "..."');
      return `${paint(terminal, 'green', 'would be accepted')}: ${command}`;
    }
    case 'refused':
      return `${paint(terminal, 'yellow', 'would be refused')}: ${answer.detail}`;
    case 'unknown':
      return `${paint(terminal, 'yellow', 'cannot tell')}: ${answer.detail}`;
  }
};

/** No command is printed, because shadow mode would refuse it. */
const actModeLines = (report: FailoverReport, terminal: Terminal): readonly string[] => {
  const { answerInActMode: answer } = report;
  if (answer === undefined) return [];
  const isAccepted = answer.status === 'accepted';
  return labelled(
    'act mode',
    isAccepted
      ? paint(terminal, 'green', 'would be accepted')
      : describeAcceptance({ ...report, answer }, terminal, ''),
  );
};

/**
 * The text output lists at most this many of the Hazelcast maps that a failover does not copy. `--json` lists them all.
 */
const OTHER_MAPS_MAX = 10;

const mapLines = (maps: readonly MapSize[]): readonly string[] => {
  const others = [...otherMapsInUse(maps), ...maps.filter(({ isNamed, size }) => !isNamed && size === 0)];
  const more = others.length - OTHER_MAPS_MAX;
  return [
    ...maps.filter(({ isNamed }) => isNamed).map((map) => `${describeMapSize(map)}: copied`),
    ...others
      .slice(0, OTHER_MAPS_MAX)
      .map((map) => `${describeMapSize(map)}: ${map.isDiscarded ? 'discarded' : 'not copied'}`),
    ...(more > 0 ? [`${more} more, not copied: --json lists them`] : []),
  ];
};

/** @param flags the flags that make a printed command target this fleet */
export const failoverLines = (report: FailoverReport, terminal: Terminal, flags: string): readonly string[] => {
  const { atMs, path, because, expected, steps, against, caveats } = report;
  return [
    ...headLines(report, terminal),
    ...labelled('command', describeAcceptance(report, terminal, flags)),
    ...actModeLines(report, terminal),
    '',
    ...labelled('way', PATHS[path]),
    // The `because` line is omitted for a failover or rebuild, which needs no reason when an operator requests it.
    ...(path === 'move' || path === 'rebuild' ? [] : labelled('because', because)),
    ...(against.length === 0 ? [] : safetyBlockLines('no standby', against, atMs)),
    ...listed('would do', steps),
    ...labelled('lost', expected),
    ...listed('maps', mapLines(report.maps ?? [])),
    ...(report.oldGroup === undefined ? [] : labelled('old group', `${report.oldGroup}. ${UNNAMED_REMEDY}`)),
    ...(report.duration === null ? [] : labelled('duration', report.duration)),
    ...(report.vault === null ? [] : labelled('snapshot', report.vault)),
    ...listed('not copied', report.notCarried),
    ...caveatLines(caveats, terminal),
  ];
};
