/**
 * The one reader of old forms. Whatever a release has stored passes through here when it is loaded, before it is
 * validated. Every step leaves what this version writes unchanged. A field that only needs a default has it in its schema instead.
 */
import * as v from 'valibot';
import { RELEASE_MEMBER, RESTART_MEMBER, RETAINED_GROUP, withCiMarks } from './previous-release.ts';
import { at, inTurn, matching, type Rewrite, without } from './rewrite.ts';

const Absent = v.optional(v.never());

/** Up to 0.8, and for now also in this version, `restart`, `release` and `retire` are stored as a `replace` of a placeholder. */
export const migrateCommand: Rewrite = inTurn(
  matching(
    { instanceId: v.picklist([RESTART_MEMBER, RELEASE_MEMBER]), member: v.string() },
    ({ member, ...command }) => ({
      ...command,
      kind: command.instanceId === RESTART_MEMBER ? 'restart' : 'release',
      instanceId: member,
    }),
  ),
  matching({ instanceId: v.literal(RETAINED_GROUP) }, (command) => ({ ...command, kind: 'retire', instanceId: null })),
);

/** 0.2 marked a pause from CI only in its name, and 0.3 only with `isCi`. */
export const migratePause: Rewrite = inTurn(
  matching({ by: v.string(), isCi: v.exactOptional(v.literal(true)) }, withCiMarks),
  at('others.*', (other) => migratePause(other)),
);

const LOSS_CODES: ReadonlyMap<string, string> = new Map([
  ['those created since the snapshot, from which a failover can restore the others', 'snapshot'],
  ['a member that ran alone has served users without their sessions', 'loneMember'],
]);

/** Up to 0.5, a loss had its code only as text. Early releases also began that text with the figure. */
export const migrateIncident: Rewrite = at(
  'loss',
  inTurn(
    matching({ detail: v.string(), code: Absent }, (loss) =>
      LOSS_CODES.has(loss.detail) ? { ...loss, code: LOSS_CODES.get(loss.detail) } : loss,
    ),
    matching({ detail: v.string(), extent: v.literal('some') }, (loss) => {
      const [, figure, detail] = /^(?:about|up to) (\d+) %[,;]? (.*)$/s.exec(loss.detail) ?? [];
      return figure === undefined ? loss : { percent: Number(figure), ...loss, detail };
    }),
  ),
);

/** Up to 0.5, the figure of a forecast was only in its text. */
const withFigureOf = (field: 'expected' | 'reason'): Rewrite =>
  matching({ expectedPercent: Absent }, (record) => {
    const found = /(?:^|expected loss: )(?:(?:about|up to) (\d+) %|every session)/.exec(String(record[field]));
    return found === null ? record : { ...record, expectedPercent: Number(found[1] ?? 100) };
  });

/** Up to 0.8, the command that overrides a block was appended to its reason. */
export const migrateBlock: Rewrite = inTurn(
  matching({ override: v.looseObject({ cause: v.string() }) }, (block) => ({ ...block, reason: block.override.cause })),
  withFigureOf('reason'),
);

/** Up to 0.5, only the text of an eviction step showed a graceful stop. */
const migrateEviction: Rewrite = at(
  'rungs.*',
  matching({ detail: v.literal('stopped gracefully'), isGraceful: Absent }, (step) => ({ ...step, isGraceful: true })),
);

/** Up to 0.8, a failover had the fields of a rollback in every phase. */
const migrateFailover: Rewrite = inTurn(
  matching(
    { phase: v.pipe(v.string(), v.notValue('undo')) },
    without('undoneFor', 'isStandbyFit', 'abortedFor', 'isSwitchAsked'),
  ),
  withFigureOf('expected'),
);

const migrateMember: Rewrite = inTurn(
  // Early releases did not record the answered probes, so a member that was ever healthy counts as having answered.
  matching({ hasWorked: v.boolean(), answered: Absent }, (member) => ({
    ...member,
    answered: { health: member.hasWorked, view: member.hasWorked },
  })),
  at('late', without('crawlingSinceMs')),
);

/** `redundancy` repeated a part of `backups` for 0.5. */
const migrateGroup: Rewrite = inTurn(without('redundancy'), at('nodes.*', migrateMember));

const Member = { instanceId: v.string(), address: v.string() };

const Group = v.object({ nodes: v.record(v.string(), v.object({ failingSinceMs: v.nullable(v.number()) })) });

/** In early releases, only a deregistered member's record showed that an operator had stopped it. */
const withHostRecords: Rewrite = matching(
  {
    aside: v.pipe(v.array(v.looseObject(Member)), v.nonEmpty()),
    asked: v.optional(v.array(v.looseObject(Member))),
    sides: v.optional(v.record(v.string(), v.unknown())),
  },
  (state) => {
    const { aside, asked = [], sides } = state;
    // A row has the active group's fields among its own.
    const group = sides?.[String(state['active'])] ?? state;
    const nodes = v.is(Group, group) ? group.nodes : {};
    const report = { askedAtMs: 0, service: 'inactive', startedAtMs: null };
    const added = aside
      .filter((each) => each['service'] === 'inactive' && nodes[each.instanceId]?.failingSinceMs != null)
      .filter(({ instanceId }) => asked.every((host) => host.instanceId !== instanceId))
      .map(({ instanceId, address }) => ({
        instanceId,
        address,
        askedAtMs: 0,
        commandId: null,
        isExhausted: false,
        report,
      }));
    return added.length === 0 ? state : { ...state, asked: [...asked, ...added] };
  },
);

const Episode = v.looseObject({ sinceMs: v.number(), level: v.optional(v.string()) });

/** In early releases, a page was recorded only by its time, and not as the level of the incident's episode. */
const withPagedEpisode: Rewrite = matching(
  {
    told: v.looseObject({ pagedAtMs: v.number() }),
    incident: v.looseObject({ sinceMs: v.number(), episodes: v.optional(v.array(Episode)) }),
  },
  (state) => {
    const { told, incident } = state;
    const last = incident.episodes?.at(-1) ?? { sinceMs: incident.sinceMs, feltBeforeMs: 0 };
    if (told.pagedAtMs < last.sinceMs || last.level === 'page' || last.level === 'loss') return state;
    const episodes = [...(incident.episodes ?? []).slice(0, -1), { ...last, level: 'page' }];
    return { ...state, incident: { ...incident, episodes } };
  },
);

/** The fields that a row and a recorded state have in the same place. */
const migrateFleet: Rewrite = inTurn(
  at('orders.*', migrateCommand),
  withHostRecords,
  // Up to 0.8, a deregistered member's record repeated parts of its host's record.
  at('aside.*', without('askedAtMs', 'commandId', 'isStartedAgain')),
  at('failover', migrateFailover),
  at('incident', migrateIncident),
  withPagedEpisode,
  at('summary', inTurn(at('holds.*', migrateBlock), at('would', withFigureOf('expected')))),
);

/** Up to 0.8, a row also had its first deregistered member as an eviction that was never confirmed. */
const withoutPlaceholderEviction: Rewrite = matching(
  {
    inFlight: v.looseObject({
      instanceId: v.string(),
      confirmedAtMs: v.null(),
      rungs: v.pipe(v.array(v.looseObject({ rung: v.literal('deregister') })), v.nonEmpty()),
    }),
    aside: v.array(v.looseObject(Member)),
  },
  (row) =>
    row.aside.some(({ instanceId }) => instanceId === row.inFlight.instanceId) ? { ...row, inFlight: null } : row,
);

/** After a rollback, versions up to 0.4 wrote the shared member lists back without updating them. */
const withoutOutdatedLists: Rewrite = matching(
  { lastTickMs: v.number(), memberLists: v.looseObject({ atMs: v.number() }) },
  (row) => (row.memberLists.atMs === row.lastTickMs ? row : without('memberLists')(row)),
);

/** Migrates the state in the layout of the row (state-row.ts). */
export const migrateStoredState: Rewrite = inTurn(
  withoutPlaceholderEviction,
  withoutOutdatedLists,
  migrateFleet,
  migrateGroup,
  at('failover.side', migrateGroup),
  at('inFlight', migrateEviction),
  at('finishing.*', migrateEviction),
);

/** Migrates the state in the layout of `State`, which recordings have. */
export const migrateRecordedState: Rewrite = inTurn(
  migrateFleet,
  at('sides.*', migrateGroup),
  at('evictions.*', migrateEviction),
);

/** Up to 0.5, a check that had not run had no `kind`. */
export const migrateDoctorNote: Rewrite = at(
  'report.capabilities.*.checks.*',
  matching({ status: v.literal('not-checked'), kind: Absent }, (check) => {
    if (check['isShadow'] === true) return { ...check, kind: 'shadow' };
    return { ...check, kind: check['isNotApplicable'] === true ? 'warning' : 'could-not-check' };
  }),
);
