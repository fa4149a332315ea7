/** The two actions that can begin the eviction of a running member, each with a fleet in which it does. */
export const FIRST_STEPS = [
  ['quarantine', {}],
  ['kill', { hidesBackupCount: true }],
] as const;
