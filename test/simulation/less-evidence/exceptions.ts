/** Where a gap may permit more. No other field of the observation may. */

/**
 * Quorate acts without this evidence on purpose, as docs/rules.md says under "Actions without evidence". The fields are
 * not replayed. A case without any has no block to lose, or a deadline that outlasts the stories.
 */
export const ON_PURPOSE: Readonly<Record<string, readonly string[]>> = {
  'single-failure': [],
  heap: ['rounds.findings.memory'],
  'optional-reads': [],
  standby: [],
};

/** An empty value is a true answer here, because the source reports a failed read in another way. */
const NEVER_SILENT: readonly string[] = [
  // The whole inventory is unread if a running instance has no address.
  'inventory.value.instances.address',
];

export const EXCEPTED_FIELDS: readonly string[] = [...Object.values(ON_PURPOSE).flat(), ...NEVER_SILENT];
