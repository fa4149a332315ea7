/** Answers `npm run drill` inside the lab, and keeps the log of faults, failed requests and notifications. */
import { type AppName, appOf } from '../apps/apps.ts';
import { memberPortOf } from '../hosts/kinds.ts';
import { reasonOf } from '../namespaces/command.ts';
import { playersOf } from '../run/stage/players.ts';
import type { Stage, StageOptions } from '../run/stage/stage.ts';
import { DEFAULT_MIX } from '../traffic/clients/clients.ts';
import { DRILL_FAULTS } from './faults.ts';
import { readInbox } from './inbox.ts';
import { inject } from './inject.ts';
import { findMembers, memberLine } from './members.ts';
import { createProbersRules } from './probers-rules.ts';
import type { Drill, DrillRequest, Entry } from './protocol.ts';
import type { UsersCount } from './users.ts';

const INBOX_EVERY_MS = 500;
const USERS_EVERY_MS = 5_000;
const LOGIN_PATIENCE_MS = 60_000;

/** The load is light, because the CLI shares the machine. No user logs out voluntarily, so each logout is a loss. */
export const drillLoadOf = (app?: AppName): Required<NonNullable<StageOptions['load']>> => {
  const { maxUsers = Infinity, maxPerSecond = Infinity } = appOf(app);
  return { users: Math.min(30, maxUsers), perSecond: Math.min(10, maxPerSecond), mix: { ...DEFAULT_MIX, logout: 0 } };
};

const entryOf = (source: Entry['source'], text: string): Entry => ({ atMs: Date.now(), source, text });

/** @param users the count that receives the stage's requests */
export const startDrill = (stage: Stage, users: UsersCount, app?: AppName): Drill => {
  const log: Entry[] = [];
  const note = (text: string): readonly Entry[] => {
    log.push(entryOf('drill', text));
    return log.slice(-1);
  };
  const newMessages = readInbox(stage);
  setInterval(() => log.push(...newMessages(Date.now())), INBOX_EVERY_MS).unref();
  setInterval(() => {
    const news = users.takeNews();
    if (news !== null) log.push(entryOf('users', `in ${USERS_EVERY_MS / 1_000} s, ${news}`));
  }, USERS_EVERY_MS).unref();

  let hasTraffic = false;
  const startTraffic = async (): Promise<string> => {
    if (hasTraffic) throw new Error('the traffic is already running');
    hasTraffic = true;
    await stage.clients.logIn(LOGIN_PATIENCE_MS).catch((error: unknown) => {
      hasTraffic = false;
      throw error;
    });
    stage.clients.begin();
    const load = drillLoadOf(app);
    return `${load.users} users have logged in, and send ${load.perSecond} requests a second`;
  };
  const status = (): readonly Entry[] => [
    ...playersOf(stage).map((player) => entryOf('drill', memberLine(player, stage.truth.lists()))),
    entryOf('users', hasTraffic ? `so far, ${users.total()}` : 'none yet: the command traffic starts them'),
  ];
  const strike = async ({ name, members, forS }: Extract<DrillRequest, { kind: 'fault' }>): Promise<string> => {
    const site = { ...stage, app };
    const victims = findMembers(playersOf(stage), members);
    const done = await inject(site, name, victims);
    const end = DRILL_FAULTS[name]?.endedBy;
    if (forS === undefined || end === undefined) return done;
    setTimeout(() => void inject(site, end, victims).catch(reasonOf).then(note), forS * 1_000);
    return done;
  };
  const rules = createProbersRules(stage.region.clients, stage.world.securityGroups.nodes, memberPortOf(stage.host));

  return async (request) => {
    if (request.kind === 'log') return log.slice(request.from);
    if (request.kind === 'fault') return note(await strike(request));
    if (request.kind === 'status') return status();
    return note(await (request.kind === 'traffic' ? startTraffic() : rules[request.kind]()));
  };
};
