/**
 * The profiles (policy presets) that a fleets file can choose. The profile `fast` is `balanced` with the changes in
 * `FAST` (core/policy.ts).
 */
export const PROFILE_NAMES = ['careful', 'balanced', 'eager', 'fast'] as const;
export type ProfileName = (typeof PROFILE_NAMES)[number];
