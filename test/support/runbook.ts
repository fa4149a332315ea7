import { printedCommand } from '../../lab/aws/cli-commands.ts';

const ON_GROUP = '--auto-scaling-group-name "$group" --scaling-processes HealthCheck';

/** The code blocks of the runbook's "Rebuild the cluster", in order. They read `group`, `instance` and `service`. */
export const rebuildCommands = (): readonly string[] =>
  [`suspend-processes ${ON_GROUP}`, 'AWS-RunShellScript', `resume-processes ${ON_GROUP}`].map((words) =>
    printedCommand('docs/runbook.md', words),
  );
