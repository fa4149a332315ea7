/**
 * Sends commands to hosts, only through Quorate's own SSM documents. Each command names its target, an expiry time and
 * a fencing token (a number that rises with each eviction or failover). The host rejects a command that is for another
 * target, has expired or has an outdated token. A late or duplicate command is therefore harmless.
 */
import { SendCommandCommand, type SendCommandCommandInput } from '@aws-sdk/client-ssm';
import type { Fleet } from '../../config/fleet.ts';
import type { FenceBatch } from '../../controller/ports.ts';
import type { Action, HostQuery } from '../../core/model/actions.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import { done, mutate, type Result, withExplanation } from '../sdk/action-result.ts';
import type { FleetParts } from '../sdk/clients.ts';
import { reachedMemberParameters } from './member-parameters.ts';

/**
 * The shortest delivery timeout that SSM allows. The effective deadline is the command's `NotAfter` parameter, which
 * the script checks on the host.
 */
const DELIVERY_TIMEOUT_S = 30;

type HostAction = Extract<Action, { kind: 'kill' | 'fence' | 'lift' | 'stop' | 'start' | 'quarantine' | 'release' }>;

type LabeledHostCommand = HostCommandSpec & { readonly words: readonly string[] };

/**
 * Builds the `SendCommand` input for a kill, as `sendHostCommand` sends it. In shadow mode, `quorate plan` prints it
 * for the operator to run.
 */
export const hostCommandOf = (parts: FleetParts, act: HostAction): SendCommandCommandInput =>
  inputOf(parts, fencedCommandOf(parts.fleet, act));

const fencedCommandOf = (fleet: Fleet, act: HostAction): LabeledHostCommand => {
  const { document, hosts, parameters } = commandSpecOf(fleet, act);
  const numbered = {
    ...parameters,
    Fence: act.fence,
    NotAfter: Math.floor(act.notAfterMs),
    ...reachedMemberParameters(fleet.member, 'port' in act ? act.port : undefined),
  };
  const words = [act.kind, `${act.fence}`];
  return { document, hosts, parameters: numbered, words };
};

export const sendHostCommand = async (parts: FleetParts, act: HostAction, abortSignal: AbortSignal): Promise<Result> =>
  await send(parts, withOtherAddresses(parts.fleet, act), abortSignal);

const otherAddressesOf = (act: HostAction): readonly string[] =>
  act.kind === 'fence' ? (act.otherAddresses ?? []) : [];

const withOtherAddresses = (fleet: Fleet, act: HostAction): LabeledHostCommand => {
  const { parameters, ...hostCommand } = fencedCommandOf(fleet, act);
  const others = otherAddressesOf(act);
  return {
    ...hostCommand,
    parameters: { ...parameters, ...(others.length > 0 && { OtherAddresses: others.join(',') }) },
  };
};

/**
 * Sets or lifts several fences with one command, because a host runs only one fence command at a time.
 *
 * @returns the result of each action
 */
export const sendFenceCommand = async (
  parts: FleetParts,
  acts: FenceBatch,
  abortSignal: AbortSignal,
): Promise<readonly Result[]> => {
  const [first, ...more] = acts;
  const { parameters, ...hostCommand } = withOtherAddresses(parts.fleet, first);
  const MorePeers = more
    .map((act) => [act.target.instanceId, act.fence, act.target.address, ...otherAddressesOf(act)].join(','))
    .join('/');
  const result = await send(parts, { ...hostCommand, parameters: { ...parameters, MorePeers } }, abortSignal);
  return acts.map(() => result);
};

/** The host's response is one word, on the last line of the command's output. */
export const askHost = async (
  parts: FleetParts,
  { kind, target: { instanceId }, port, about }: HostQuery,
  abortSignal: AbortSignal,
): Promise<Result> => {
  const parameters = {
    InstanceId: instanceId,
    ...reachedMemberParameters(parts.fleet.member, port),
    ...(about === 'backups' && { Cluster: parts.fleet.member.cluster }),
  };
  const hostCommand = { document: 'ask-host', hosts: [instanceId], parameters, words: [kind] } as const;
  return await send(parts, hostCommand, abortSignal);
};

const inputOf = (
  { fleet, settings }: FleetParts,
  { document, hosts, parameters, words }: LabeledHostCommand,
): SendCommandCommandInput => ({
  DocumentName: `${settings.documents}-${document}`,
  InstanceIds: [...hosts],
  TimeoutSeconds: DELIVERY_TIMEOUT_S,
  // By default SSM stops sending a command after it fails on one host. The remaining hosts would then not block the
  // fenced member's traffic.
  MaxErrors: '100%',
  Comment: ['quorate', fleet.name, ...words].join(' ').slice(0, 100),
  Parameters: Object.fromEntries(Object.entries(parameters).map(([name, value]) => [name, [`${value}`]])),
});

const send = async (parts: FleetParts, hostCommand: LabeledHostCommand, abortSignal: AbortSignal): Promise<Result> => {
  const { clients } = parts;
  const command = new SendCommandCommand(inputOf(parts, hostCommand));
  const result = await mutate('ssm:SendCommand', abortSignal, async () => {
    const commandId = (await clients.once.ssm.send(command, { abortSignal })).Command?.CommandId;
    return commandId === undefined
      ? { outcome: 'unknown', detail: 'SSM gave no command id', commandId: null }
      : { ...done(`SSM took it as command ${commandId}`), commandId };
  });
  return withExplanation(result, 'InvalidInstanceId', WITHOUT_AGENT);
};

interface HostCommandSpec {
  readonly document: 'kill-member' | 'fence-peer' | 'stop-member' | 'start-member' | 'quarantine-member' | 'ask-host';
  readonly hosts: readonly InstanceId[];
  readonly parameters: Readonly<Record<string, string | number>>;
}

const commandSpecOf = (fleet: Fleet, act: HostAction): HostCommandSpec => {
  switch (act.kind) {
    case 'kill':
      return {
        document: 'kill-member',
        hosts: [act.target.instanceId],
        parameters: {
          InstanceId: act.target.instanceId,
          StartedBefore: Math.floor(act.startedBeforeMs),
          CaptureMs: Math.floor(fleet.policy.captureMs),
          ...conditionOf(act),
          ...(act.evenIfBusy && { EvenIfBusy: 'yes' }),
        },
      };
    case 'stop':
      return {
        document: 'stop-member',
        hosts: [act.target.instanceId],
        parameters: {
          InstanceId: act.target.instanceId,
          StopMs: Math.floor(act.stopMs),
          CaptureMs: Math.floor(fleet.policy.captureMs),
        },
      };
    case 'start':
      return {
        document: 'start-member',
        hosts: [act.target.instanceId],
        parameters: { InstanceId: act.target.instanceId },
      };
    case 'quarantine':
    case 'release':
      return {
        document: 'quarantine-member',
        hosts: [act.target.instanceId],
        parameters: quarantineParameters(fleet, act),
      };
    case 'fence':
    case 'lift':
      return {
        document: 'fence-peer',
        hosts: act.hosts,
        parameters: {
          Action: act.kind,
          Hosts: act.hosts.join(','),
          PeerId: act.target.instanceId,
          PeerAddress: act.target.address,
          Until: act.kind === 'fence' ? Math.floor(act.untilMs) : 0,
          Seats: act.seats,
          Networks: fleet.networks.join(','),
        },
      };
  }
};

const quarantineParameters = (
  { policy }: Fleet,
  act: Extract<Action, { kind: 'quarantine' | 'release' }>,
): HostCommandSpec['parameters'] => ({
  InstanceId: act.target.instanceId,
  ...(act.kind === 'release'
    ? { Mode: 'release' }
    : {
        Mode: act.isRenewal ? 'renew' : 'begin',
        StartedBefore: Math.floor(act.startedBeforeMs),
        CaptureMs: Math.floor(policy.captureMs),
        ...conditionOf(act),
      }),
});

/** `IfSilentAt` makes the host act only if the process is unresponsive at that time. */
const conditionOf = ({
  ifSilentAtMs,
  sentAtMs,
}: Extract<Action, { kind: 'kill' | 'quarantine' }>): HostCommandSpec['parameters'] => ({
  ...(ifSilentAtMs !== undefined && { IfSilentAt: Math.ceil(ifSilentAtMs) }),
  ...(sentAtMs !== undefined && { SentAt: Math.floor(sentAtMs) }),
});

const WITHOUT_AGENT =
  'SSM knows no agent on this host (InvalidInstanceId): it must run, and its role must allow what AmazonSSMManagedInstanceCore allows';
