/** Writes actions as AWS CLI commands for Bash. Each makes the same call as actuator.ts, with the operator's own permissions. */

import { describeMissingGroup, type Fleet, fleetOn, withFollowed } from '../../config/fleet.ts';
import { QuorateError } from '../../controller/errors.ts';
import type { CliWriter } from '../../controller/ports.ts';
import { type Action, groupOfAction } from '../../core/model/actions.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import { awsCommand, shell, shellFlags } from '../../core/shell.ts';
import { readingOf } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';
import { hostCommandOf } from '../ssm/host-commands.ts';
import { deregistrationsOf } from './registration.ts';

type Flags = Readonly<Record<string, string | readonly string[]>>;
type Aws = (command: string, flags: Flags) => string;

export const createCliWriter = (parts: FleetParts): CliWriter => {
  const write = async (fleet: Fleet, act: Action, signal: AbortSignal): Promise<readonly string[]> => {
    const region = await parts.clients.retried.autoScaling.config.region();
    const aws: Aws = (command, flags) => commandLine(command, { ...flags, region });
    return await commandsOf({ ...parts, fleet }, aws, act, signal);
  };
  return {
    checks: (untilMs) => {
      const { account = null, region = null } = parts.settings.target ?? {};
      const whose = { query: 'Account', output: 'text', ...(region !== null && { region }) };
      return [
        `[ "$(date +%s)" -lt ${Math.floor(untilMs / 1000)} ] || { echo 'Expired: run plan again'; exit 1; }`,
        // Guards against the wrong account: group names are often the same across accounts.
        ...(account === null
          ? []
          : [
              `account=$(${commandLine('sts get-caller-identity', whose)})`,
              shell`[ "$account" = ${account} ] || { echo 'Wrong AWS account'; exit 1; }`,
            ]),
      ];
    },
    commandsOf: async (act, side, signal, followed) => {
      const where = groupOfAction(act, side);
      const fleet = fleetOn(withFollowed(parts.fleet, followed), where);
      return fleet === null
        ? { ok: false, error: describeMissingGroup(parts.fleet, where) }
        : await readingOf(write(fleet, act, signal));
    },
  };
};

const commandLine = (command: string, flags: Flags): string => awsCommand(command, shellFlags(flags));

/** @throws QuorateError when the action must not or cannot be taken by hand */
const commandsOf = async (
  parts: FleetParts,
  aws: Aws,
  act: Action,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  if (act.kind === 'deregister') return await deregister(parts, aws, act.target.instanceId, signal);
  if (act.kind === 'kill' || act.kind === 'quarantine') return onHost(parts, aws, act);
  if (act.kind === 'replace') {
    const capacity = `${act.shrink ? '' : 'no-'}should-decrement-desired-capacity`;
    const flags = { 'instance-id': act.target.instanceId, [capacity]: [] };
    return [aws('autoscaling terminate-instance-in-auto-scaling-group', flags)];
  }
  if (act.kind === 'terminate') {
    const flags = { 'instance-ids': act.target.instanceId, force: [], 'skip-os-shutdown': [] };
    return [aws('ec2 terminate-instances', flags)];
  }
  if (act.kind === 'suspend' || act.kind === 'unsuspend') {
    const flags = {
      'auto-scaling-group-name': parts.fleet.group,
      'scaling-processes': act.processes,
    };
    return [aws(shell`autoscaling ${act.kind === 'suspend' ? 'suspend' : 'resume'}-processes`, flags)];
  }
  throw new QuorateError(`there is no command for ${act.kind}`);
};

const deregister = async (
  parts: FleetParts,
  aws: Aws,
  instanceId: InstanceId,
  signal: AbortSignal,
): Promise<readonly string[]> => {
  const inputs = await deregistrationsOf(parts, instanceId, signal);
  if ('outcome' in inputs) throw new QuorateError(inputs.detail);
  return inputs.map(({ TargetGroupArn, Targets }) =>
    aws('elbv2 deregister-targets', {
      'target-group-arn': TargetGroupArn,
      targets: Targets.map(({ Id, Port }) => `Id=${Id}${Port === undefined ? '' : `,Port=${Port}`}`),
    }),
  );
};

/**
 * Writes the shell commands that send a kill or a quarantine to the host and wait for the result. The host refuses if the
 * member's process has restarted in the meantime. The script then prints the host's response and exits, without
 * terminating the instance.
 */
const onHost = (
  parts: FleetParts,
  aws: Aws,
  act: Extract<Action, { kind: 'kill' | 'quarantine' }>,
): readonly string[] => {
  const input = hostCommandOf(parts, act);
  const send = aws('ssm send-command', {
    'document-name': input.DocumentName ?? '',
    'instance-ids': act.target.instanceId,
    'timeout-seconds': `${input.TimeoutSeconds}`,
    comment: `${input.Comment} by hand`,
    parameters: JSON.stringify(input.Parameters),
    query: 'Command.CommandId',
    output: 'text',
  });
  const about = (command: string, flags: Flags = {}): string =>
    `${aws(command, { 'instance-id': act.target.instanceId, ...flags })} --command-id "$id"`;
  const answer = { query: '[StatusDetails,StandardOutputContent]', output: 'text' };
  return [
    `id=$(${send})`,
    `${about('ssm wait command-executed')} || { ${about('ssm get-command-invocation', answer)}; exit 1; }`,
  ];
};
