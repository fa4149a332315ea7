/** The words for members in quarantine. */
import { isSame } from '../../core/model/observed/identity.ts';
import { awaitsDecision, quarantinesOf } from '../../core/model/quarantines.ts';
import type { State } from '../../core/model/state.ts';
import type { Quarantine } from '../../core/model/stored/quarantine.ts';
import { shell } from '../../core/shell.ts';
import { listMembers } from '../../text/affected-members.ts';
import type { Row, Step, Wording } from './row.ts';

const BREACHES: Readonly<Record<string, string>> = {
  resumed: 'something has resumed its process, which may have written outdated data. Quorate has suspended it again',
  ended: 'something has ended its process, so the entries that only it held are lost',
  lifted: 'somebody has ended its quarantine on its host, so Quorate leaves its instance alone',
  unmerged: 'its release has failed, so Quorate suspends it again',
};

const OVERDUE: Readonly<Record<string, readonly [why: string, step: string]>> = {
  unrenewed: [
    'its host has not confirmed the quarantine for minutes, so Quorate would not notice if it were broken',
    'check its host and its SSM agent',
  ],
  unreplaced: [
    'its instance is still not in Standby, so it has no successor',
    "let changes to the group finish, or look for a failed call in the group's scaling activities",
  ],
  unterminated: ['its instance has still not been terminated', 'terminate the instance yourself'],
};

const stepFor = ({ instanceId, phase, isSetAside }: Quarantine, count = 1): Step => ({
  text:
    phase === 'asked'
      ? 'bring its host back, or give up the entries that only it holds'
      : `decide${count > 1 ? ' for each member' : ''}. To give up the entries that only it holds`,
  command: shell`evict ${instanceId} --reason "..."`,
  ...(phase === 'held' && {
    option: {
      text: `to merge them back ${isSetAside ? '' : 'once its successor serves '}instead, which also undoes logouts and deletions, preview`,
      command: shell`release ${instanceId} --dry-run`,
    },
  }),
});

/** The decision that is still due when the fleet has recovered. */
export const quarantineStepOf = (state: State): Step | null => {
  const [first, ...others] = quarantinesOf(state).filter(awaitsDecision);
  return first === undefined ? null : stepFor(first, 1 + others.length);
};

const undecided = (records: readonly Quarantine[], first: Quarantine): Wording => {
  const names = listMembers(records.map(({ instanceId }) => instanceId));
  const percent = Math.max(...records.map(({ lostPercent = 0 }) => lostPercent));
  const held = percent > 0 ? `about ${percent} % of the sessions` : 'some data';
  if (first.phase === 'asked') {
    const cause = first.failure ?? 'its host does not answer';
    return {
      title: `the quarantine of ${names} is not confirmed`,
      why: [`${first.instanceId} may hold the only copy of some data, and cannot be suspended: ${cause}`],
      ifNobodyActs: 'Quorate keeps asking the host, and the cluster stays a member short',
      idle: 'launches no successor until the host has suspended the member',
      step: stepFor(first),
      isManual: true,
    };
  }
  return {
    title: `${names} ${records.length === 1 ? 'is' : 'are'} in quarantine`,
    why: [
      `${first.instanceId} ${first.because}`,
      `${records.length > 1 ? 'they' : 'it'} may hold the only copy of ${held}`,
    ],
    ifNobodyActs: `the quarantine has no end. ${records.length > 1 ? 'Their' : 'Its'} data stays out of reach, and you pay for each instance`,
    idle: `keeps ${records.length > 1 ? 'them' : 'it'} suspended until you decide, which holds up an instance refresh`,
    step: stepFor(first, records.length),
    isManual: true,
  };
};

export const QUARANTINES = {
  quarantine: ({ state }, { topic, victims }) => {
    const all = quarantinesOf(state);
    const named = victims
      ? all.filter((each) => victims.some((instanceId) => isSame(each)({ instanceId })))
      : all.filter(awaitsDecision);
    const records = named.toSorted((a, b) => Number(b.phase === 'asked') - Number(a.phase === 'asked'));
    const [first] = records;
    if (first === undefined) return { title: 'a quarantine has ended' };
    if (topic !== 'breach')
      return undecided(
        records.filter(({ phase }) => phase === first.phase),
        first,
      );
    const [, step] = OVERDUE[first.breach?.kind ?? ''] ?? [];
    return {
      title: `the quarantine of ${listMembers(records.map(({ instanceId }) => instanceId))} ${step ? 'is stuck' : 'was broken'}`,
      why: records.map(
        ({ instanceId, breach: { kind } = { kind: '' } }) =>
          `${instanceId}: ${BREACHES[kind] ?? OVERDUE[kind]?.[0] ?? kind}`,
      ),
      step: { text: step ?? "read the host's logs to find out what did that", command: 'status' },
      isManual: true,
    };
  },
} satisfies Record<string, Row>;
