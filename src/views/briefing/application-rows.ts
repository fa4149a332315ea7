/** The rows of the table (sections.ts) for a fleet that is busy or being deployed. None of them pages. */
import { applicationRemediesOf } from '../../core/model/application-remedies.ts';
import { isSame } from '../../core/model/observed/identity.ts';
import { shell } from '../../core/shell.ts';
import { listMembers } from '../../text/affected-members.ts';
import { checkStatusOf } from './reasons.ts';
import { check, type Row } from './row.ts';

const MINUTE_MS = 60_000;

export const APPLICATIONS = {
  'application-check-fails': ({ state, summary, nowMs }, { victims: [instanceId = ''] = [] }) => {
    const { next } = applicationRemediesOf(state).find(isSame({ instanceId })) ?? {};
    const minutes = Math.max(1, Math.round(((next?.atMs ?? nowMs) - nowMs) / MINUTE_MS));
    const step = `${next?.step === 'spare' ? 'replace' : 'restart'} it in about ${minutes} min, unless its check passes or a safety rule blocks that`;
    const waiting =
      summary.mode === 'act' ? `waiting to ${step}` : `only monitoring (shadow mode); in act mode it would ${step}`;
    return {
      title: `the application check of ${instanceId} answers with an error`,
      why: ['the error may be deliberate', ...checkStatusOf({ summary })],
      idle: next === undefined ? 'waiting; the safety rules allow no restart or replacement at present' : waiting,
      step: {
        text: 'if the member is out of service on purpose and for longer, keep Quorate away from it',
        command: shell`keep ${instanceId} --for 1h --reason "..."`,
      },
      isManual: true,
    };
  },
  'capacity-is-short': () => ({
    title: 'capacity is short',
    why: [
      'several application checks are slow or time out, as they do under too much load or behind a slow dependency',
    ],
    idle: 'takes no member out of traffic, because the others would get its requests',
    step: check("add instances or reduce the load, and check the application's dependencies"),
    isManual: true,
  }),
  'planned-stops': (_, { victims = [] }) => ({
    title: `${listMembers(victims)} ${victims.length === 1 ? 'was' : 'were'} deregistered and stopped`,
    why: ['that looks like a deployment, and the other members serve'],
    risk: 'fewer members than a quorum run, so one more failure can lose sessions',
    idle: 'leaves them alone, and pages if they are not back when their startup grace ends',
  }),
} as const satisfies Record<string, Row>;
