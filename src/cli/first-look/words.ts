/** The wording that only the audit of a group without a deployment has. */
import { isRead } from '../../doctor/audit/host-settings.ts';
import { UNREAD_HOSTS } from '../../doctor/audit/settings.ts';
import { isStep } from '../../doctor/first-look/changes.ts';
import type { FirstLook } from '../../doctor/first-look/first-look.ts';
import type { Fit } from '../../doctor/first-look/fit.ts';
import { span } from '../../text/span.ts';
import { type AuditView, counted, HEADS, nounsOf, sentence, tableOf } from '../inspect/audit-view.ts';

export const viewOf = (report: FirstLook): AuditView => {
  const { group, verdict, outlook, changes, warnings, differences, unread } = report;
  return {
    name: group,
    verdict,
    scope: [subjectOf(report), outlook === null ? noClusterText(report) : readingText(report)].filter(Boolean),
    table: outlook && tableOf(outlook, HEADS),
    changes: changes.map((change) => ({ ...change, isAdvice: isStep(change) })),
    warnings,
    differences,
    unread: unread.filter(({ what }) => what !== UNREAD_HOSTS),
  };
};

/** A host whose output was cut short has answered, but no figure includes it. */
const countRead = ({ hosts }: FirstLook['reading']): number => hosts.filter(isRead).length;

const subjectOf = ({ region, instances, zones, hazelcast, reading }: FirstLook): string =>
  [
    region,
    ...(instances === 0 ? [] : [`${counted(instances, 'instance')} in ${counted(zones, 'zone')}`]),
    ...(hazelcast === null ? [] : [`Hazelcast ${hazelcast}`]),
    ...(countRead(reading) === 0 ? [] : [`${counted(countRead(reading), 'host')} read`]),
  ].join(', ');

/** The whole answer for a group that has no outlook. */
const noClusterText = ({ instances, reading }: FirstLook): string =>
  instances === 0
    ? 'The group has no instance in service, so there is nothing to audit. Run the audit again while the cluster runs.'
    : `No Hazelcast member was found (${reading.problem}), so no other host was tried. Quorate is only for groups that run Hazelcast. If this one does, name the port with --member-port, or wait until that member is running.`;

export const FIT_HEADINGS: Readonly<Record<Fit['verdict'], string>> = {
  fits: 'Quorate fits this fleet',
  'adds little': 'Quorate would add little to tuning alone',
  'does not fit': 'Quorate does not fit this fleet',
  unknown: 'Whether Quorate fits depends on what was not read',
};

/** Compares Quorate with tuning alone as the benchmark does, which includes a short heartbeat timeout. */
export const fitSentences = ({ verdict, helps, addsLittle, limits, shortHeartbeat }: Fit): readonly string[] => {
  const { timeoutS = 0, hangS = 0, alsoHelps = [] } = shortHeartbeat ?? {};
  const beyondTuning = helps.filter((fault) => !alsoHelps.includes(fault));
  return [
    beyondTuning.length > 0 && `Compared with tuning alone, it helps with ${nounsOf(beyondTuning)}`,
    alsoHelps.length > 0 &&
      `A heartbeat timeout of ${timeoutS} s would end ${nounsOf(alsoHelps)} in ${span(hangS * 1000)} without Quorate, but any longer pause would then split the cluster`,
    addsLittle.length > 0 && verdict !== 'adds little' && `It adds little for ${nounsOf(addsLittle)}`,
    ...limits,
  ].flatMap((text) => (text === false ? [] : [sentence(text)]));
};

const HOSTS_ADD = 'the heartbeat timeout, the backups, the JVM flags and the restart policy';

/** What the figures rest on, if that is not every host. */
const readingNote = ({ reading, instances }: FirstLook): readonly string[] => {
  const { status, problem } = reading;
  const read = countRead(reading);
  if (status === 'not asked') return [`Only AWS was read. The hosts would add ${HOSTS_ADD}`];
  if (read === 0) {
    return [`No host was read, so ${HOSTS_ADD} are unknown`, ...(problem === null ? [] : [`Cause: ${problem}`])];
  }
  return [
    ...(read < instances ? [`The figures hold only for the ${counted(read, 'host')} read`] : []),
    ...(problem === null ? [] : [`The script stopped at an error on ${problem}`]),
  ];
};

const readingText = (report: FirstLook): string =>
  [
    ...readingNote(report),
    ...(report.fleet === null ? [] : [`The group is tagged as fleet ${report.fleet}, but "today" leaves Quorate out`]),
  ]
    .map(sentence)
    .join(' ');
