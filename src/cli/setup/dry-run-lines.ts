/** Formats `deploy --dry-run`. Modes and permissions come first, because they determine what Quorate may destroy. */
import type { DryRun } from '../../deploy/dry-run.ts';
import { removedFleetsOf, type SettingChange } from '../../deploy/stack-changes.ts';

const SIGNS = { add: '+', modify: '~', remove: '-' } as const;

const PARTICIPLES = { add: 'added', modify: 'modified', remove: 'removed' } as const;

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [`${title}: no change`] : [`${title}:`, ...lines.map((line) => `  ${line}`)];

const settingLine = ({ name, from, to }: SettingChange): string => `${name}: ${from ?? '(none)'} -> ${to ?? '(none)'}`;

/** Such as "3 added, 1 removed". */
const tally = (changes: readonly { readonly action: keyof typeof SIGNS }[]): string =>
  [...Map.groupBy(changes, ({ action }) => action)]
    .map(([action, all]) => `${all.length} ${PARTICIPLES[action]}`)
    .join(', ') || 'no change';

export const dryRunLines = (changes: DryRun, stage: string): readonly string[] => {
  const { isNew, modes, settings, permissions, resources } = changes;
  const removed = removedFleetsOf(changes);
  return [
    `dry run  deploy would ${isNew ? 'create' : 'update'} the stack quorate-${stage}; nothing was changed`,
    ...(removed.length === 0
      ? []
      : [`warning  it would stop watching ${removed.join(', ')}, which needs a confirmation or --remove`]),
    `summary  modes: ${modes.map(settingLine).join(', ') || 'no change'}`,
    `         other settings: ${settings === null ? 'unknown' : settings.length === 0 ? 'no change' : `${settings.length} changed`}`,
    `         permissions: ${tally(permissions)}`,
    `         resources: ${tally(resources)}`,
    '',
    ...detailLines(changes),
  ];
};

const detailLines = ({ modes, settings, permissions, resources, tags }: DryRun): readonly string[] => [
  ...section('Modes', modes.map(settingLine)),
  ...section(
    'Permissions',
    permissions.map(({ action, holder, permission }) => `${SIGNS[action]} ${holder}: ${permission}`),
  ),
  ...(settings === null
    ? ['Settings: not compared, because the deployed version did not record them']
    : section('Settings', settings.map(settingLine))),
  ...section(
    'Resources',
    resources.map(({ action, id, type, properties }) =>
      `${SIGNS[action]} ${id} (${type}) ${properties.join(', ')}`.trimEnd(),
    ),
  ),
  ...section('Tags', tags.map(settingLine)),
  "Not compared: the functions' code.",
];
