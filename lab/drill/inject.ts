/** Injects a drill's fault into the members that its command names. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type AppName, appOf } from '../apps/apps.ts';
import { reasonOf } from '../namespaces/command.ts';
import type { Player } from '../report/story.ts';
import type { Stage } from '../run/stage/stage.ts';
import { DRILL_FAULTS } from './faults.ts';
import { nameOf } from './members.ts';

/** On a busy machine, a healthy member can miss several of the lab's polls. */
const POLLS = 15;
const POLL_EVERY_MS = 200;

export type Site = Pick<Stage, 'faults' | 'truth'> & { readonly app?: AppName | undefined };

const requireResponse = async ({ truth }: Site, member: Player): Promise<void> => {
  for (let poll = 0; poll < POLLS; poll += 1) {
    if (truth.lists().get(member.address) != null) return;
    await sleep(POLL_EVERY_MS);
  }
  throw new Error(`no fault was injected: ${nameOf(member)} does not respond. Resume it, or wait until it has started`);
};

/** @returns a line for each member. @throws Error if a member cannot get the fault */
export const inject = async (site: Site, name: string, members: readonly Player[]): Promise<string> => {
  const fault = DRILL_FAULTS[name];
  if (fault === undefined) throw new Error(`there is no fault "${name}"`);
  if (fault.needsSwitch && appOf(site.app).lacksSwitches) throw new Error(`--app ${site.app} does not support ${name}`);
  if (fault.needsResponse) await Promise.all(members.map(async (member) => await requireResponse(site, member)));
  const outcomes = await Promise.allSettled(
    members.map(async (each) => await fault.inject(site.faults, each.instanceId)),
  );
  const lines = members.map((member, index) => {
    const outcome = outcomes[index];
    return outcome?.status === 'rejected'
      ? `${name} failed on ${nameOf(member)}: ${reasonOf(outcome.reason).trim()}`
      : `${name}: ${nameOf(member)}`;
  });
  if (outcomes.some(({ status }) => status === 'rejected')) throw new Error(lines.join('\n'));
  return lines.join('\n');
};
