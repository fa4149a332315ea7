/** The Hazelcast release lines that the lab can run. */

/** For each release line: the version that runs, and its name in a fleets file. */
export const LINES = {
  '5.7': { version: '5.7.0', inFleets: '5.x' },
  /**
   * The version that ran in the production incident behind Quorate. Its default heartbeat timeout is 300 s, and it
   * returns its member list as plain text.
   */
  '2.6': { version: '2.6.10', inFleets: '2.x' },
} as const;

export type Line = keyof typeof LINES;

export const NEWEST: Line = '5.7';
