/**
 * A part that has its own machine on AWS is started in its own session. If the kernel divides CPU time by session
 * (autogroup, sched(7)), the part then gets as much as any member. In one session, all parts together would get as much
 * as one booting member.
 */
import type { SpawnOptions } from 'node:child_process';

export const AS_A_MACHINE = { detached: true } as const satisfies SpawnOptions;
