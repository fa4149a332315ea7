/**
 * Spawn options that start a process in its own Linux session, for components that would have their own machine on AWS.
 * A kernel that divides CPU time by session (autogroup, sched(7)) then gives each component as much as a member. In one
 * shared session, all components together would get only as much as one booting member.
 */
import type { SpawnOptions } from 'node:child_process';

export const AS_A_MACHINE = { detached: true } as const satisfies SpawnOptions;
