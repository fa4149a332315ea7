/** Every command that needs AWS, with the start of its error message, which states what did not happen. */
const NODE = 'i-0a1b2c3d4e5f60002';
const WHY = ['--reason', 'why'] as const;

export const COMMANDS: readonly (readonly [lead: string, ...args: readonly string[]])[] = [
  ['cannot tell: ', 'status'],
  ['cannot tell: ', 'history'],
  ['cannot tell: ', 'plan'],
  ['cannot tell: ', 'plan', '--local'],
  ['cannot tell: ', 'probe'],
  ['cannot tell: ', 'probe', '--local'],
  ['cannot tell: ', 'explain'],
  ['cannot tell: ', 'failover', '--dry-run'],
  ['cannot tell: ', 'audit'],
  ['nothing was begun: ', 'evict', NODE, ...WHY, '--yes'],
  ['nothing was begun: ', 'restart', NODE, ...WHY, '--yes'],
  ['nothing was begun: ', 'release', NODE, ...WHY, '--yes'],
  ['nothing was begun: ', 'failover', ...WHY, '--yes'],
  ['nothing was begun: ', 'abort', ...WHY, '--yes'],
  ['nothing was begun: ', 'retire', ...WHY, '--yes'],
  ['nothing was begun: ', 'rehearse', 'hung-member', '--yes'],
  ['nobody was told: ', 'notify', '--test'],
  ['NOT KEPT: ', 'keep', NODE, ...WHY],
  ['STILL KEPT: ', 'keep', NODE, '--end'],
  ['NOT PAUSED: ', 'pause'],
  ['NOT PAUSED: ', 'pause', '--all'],
  ['not resumed: ', 'resume'],
  ['not watching: ', 'watch'],
];
