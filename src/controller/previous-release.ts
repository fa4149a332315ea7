/**
 * What this version writes only because the previous release (0.8.0) needs it: both run during a deploy, and users roll
 * back. This version also reads the plain forms, so the next release can stop writing these. migrate.ts undoes them.
 */
import type { OperatorCommand, Pause } from '../core/model/observed/commands.ts';
import type { State } from '../core/model/state.ts';
import type { GroupState, MemberState } from '../core/model/stored/group.ts';

/** The placeholders for an instance id in the commands `retire`, `restart` and `release`. */
export const RETAINED_GROUP = 'retained-group';
export const RESTART_MEMBER = 'restart-member';
export const RELEASE_MEMBER = 'release-member';

interface Command {
  readonly kind: string;
  readonly instanceId: OperatorCommand['instanceId'];
}

const retireAsReplace = <Given extends Command>(command: Given): Given =>
  command.kind === 'retire' ? { ...command, kind: 'replace', instanceId: RETAINED_GROUP } : command;

/** The previous release refuses a row with the kinds `restart`, `release` and `retire`. It takes them for a `replace` of a placeholder. */
export const commandForPrevious = <Given extends Command>(command: Given): Given =>
  command.kind === 'restart' || command.kind === 'release'
    ? {
        ...command,
        kind: 'replace',
        instanceId: command.kind === 'restart' ? RESTART_MEMBER : RELEASE_MEMBER,
        member: command.instanceId,
      }
    : retireAsReplace(command);

/** The previous release requires these fields in a deregistered member's record, and takes no decision on them. */
const HOST_COPIES = { askedAtMs: 0, commandId: null } as const;

/** The previous release requires `crawlingSinceMs`, and never reads it. */
const memberForPrevious = (member: MemberState): MemberState => {
  const late = member.late && { ...member.late, crawlingSinceMs: null };
  return late === undefined ? member : { ...member, late };
};

const groupForPrevious = (group: GroupState): GroupState => ({
  ...group,
  nodes: Object.fromEntries(Object.entries(group.nodes).map(([id, member]) => [id, memberForPrevious(member)])),
});

/** The state for a row or a recording. */
export const stateForPrevious = (state: State): State => ({
  ...state,
  orders: state.orders.map(commandForPrevious),
  aside: state.aside.map((member) => ({ ...member, ...HOST_COPIES })),
  sides: { blue: groupForPrevious(state.sides.blue), green: groupForPrevious(state.sides.green) },
});

/**
 * The previous CLI refuses a report of commands that lacks `inFlight`, although it reads `evictions`. It waits for a
 * `retire` only if that names the placeholder.
 */
export const commandsReportForPrevious = <Report extends { readonly orders: readonly Command[] }>(
  report: Report,
): Report => ({ ...report, orders: report.orders.map(retireAsReplace), inFlight: null });

/** Whether a command in such a report is `retire`, in either form. */
export const isRetire = ({ kind, instanceId }: Command): boolean => kind === 'retire' || instanceId === RETAINED_GROUP;

/** The previous release's functions reject `isCi` in a request, so the CLI appends this to the caller's name instead. */
export const CI_SUFFIX = ' (CI)';

/** Removes the CI suffix from a name, so that the suffix never affects who owns a pause. */
export const ownerOf = (by: string): string => (by.endsWith(CI_SUFFIX) ? by.slice(0, -CI_SUFFIX.length) : by);

/** Gives a pause that has one mark of CI the other one too. */
export const withCiMarks = <Given extends Pick<Pause, 'by' | 'isCi'>>(pause: Given): Given =>
  pause.isCi === true || pause.by.endsWith(CI_SUFFIX)
    ? { ...pause, by: `${ownerOf(pause.by)}${CI_SUFFIX}`, isCi: true }
    : pause;
