/** The controller's actions, read from the API journal and not from its own reports. Pure. */
import { LAB_KEY, PERSON_KEY } from '../../aws/gateway/clients.ts';
import type { JournalEntry } from '../../aws/gateway/journal.ts';
import type { JournalAction } from '../../measure/measure.ts';

/**
 * Maps each mutating API call to Quorate's name for that action. Only a baseline controller calls `DetachInstances`.
 */
const KINDS: Readonly<Record<string, string>> = {
  UpdateAutoScalingGroup: 'scale',
  SuspendProcesses: 'suspend',
  ResumeProcesses: 'unsuspend',
  SetInstanceHealth: 'markHealthy',
  CreateRule: 'preview',
  DeleteRule: 'endPreview',
  ModifyListener: 'switch',
  ModifyRule: 'switch',
  Invoke: 'carry',
  DeregisterTargets: 'deregister',
  RegisterTargets: 'register',
  SendCommand: 'kill',
  EnterStandby: 'enterStandby',
  ExitStandby: 'exitStandby',
  SetDesiredCapacity: 'resize',
  TerminateInstanceInAutoScalingGroup: 'replace',
  TerminateInstances: 'terminate',
  DetachInstances: 'detach',
};

/** The kind of a host command, by the suffix of the document's name. Setting and lifting a fence share one document. */
const HOST_COMMANDS: readonly (readonly [document: RegExp, kind: string])[] = [
  // The host decides whether to kill, so this command counts as a kill only by its result (removals.ts).
  [/^(?=.*kill-member")(?=.*"IfSilentAt":)/s, 'killIfSilent'],
  [/"DocumentName":"[^"]*kill-member"/, 'kill'],
  [/"DocumentName":"[^"]*stop-member"/, 'stop'],
  [/"DocumentName":"[^"]*start-member"/, 'start'],
  [/"Mode":\["release"\]/, 'release'],
  [/"DocumentName":"[^"]*quarantine-member"/, 'quarantine'],
  [/"Action":\["lift"\]/, 'lift'],
  [/"DocumentName":"[^"]*fence-peer"/, 'fence'],
];

export const actionsOf = (entries: readonly JournalEntry[]): readonly JournalAction[] =>
  entries
    .filter(({ who, action }) => ![LAB_KEY, PERSON_KEY].includes(who) && action in KINDS)
    // Doctor only reads, and a dry run changes nothing.
    .filter(({ who, parameters }) => !who.endsWith('-doctor') && !parameters.includes('"DryRun"'))
    // Probers are invoked all the time, and change nothing.
    .filter(({ action, parameters }) => action !== 'Invoke' || REPLICATION_FUNCTION.test(parameters))
    // A host query changes nothing either.
    .filter(({ parameters }) => !/"DocumentName":"[^"]*ask-host"/.test(parameters))
    // A renewal only keeps a quarantine as it is, every minute.
    .filter(({ parameters }) => !parameters.includes('"Mode":["renew"]'))
    .flatMap(({ atMs, action, parameters, status, code }) =>
      targetsOf(action, parameters).map((target) => ({
        atMs,
        kind: kindOf(action, parameters),
        target,
        outcome: code ?? (status === null ? 'unknown' : 'done'),
      })),
    );

/** One call may deregister or fence several members. */
const targetsOf = (action: string, parameters: string): readonly string[] => {
  const more = action === 'DeregisterTargets' ? parameters : (/"MorePeers":\["([^"]*)"/.exec(parameters)?.[1] ?? '');
  return [...new Set([targetOf(parameters), ...(more.match(/\bi-[0-9a-z]+/g) ?? [])])];
};

const kindOf = (action: string, parameters: string): string =>
  (action === 'SendCommand' ? HOST_COMMANDS.find(([document]) => document.test(parameters))?.[1] : undefined) ??
  KINDS[action] ??
  action;

const REPLICATION_FUNCTION = /"FunctionName":"[^"]*courier"/;

/**
 * Returns the target of an API call. For a fence, the target is the `PeerId` parameter. For other calls, it is the
 * first instance, the group, or the target group that gets the traffic.
 */
const targetOf = (parameters: string): string =>
  /"PeerId":\["(i-[0-9a-z]+)"\]/.exec(parameters)?.[1] ??
  /\bi-[0-9a-z]+/.exec(parameters)?.[0] ??
  /"AutoScalingGroupName":"([^"]+)"/.exec(parameters)?.[1] ??
  /:targetgroup\/([^/]+)\//.exec(parameters)?.[1] ??
  /:listener-rule\/app\/([^/]+)\//.exec(parameters)?.[1] ??
  /"FunctionName":"([^"]+)"/.exec(parameters)?.[1] ??
  '?';

export const wasStarted = (acts: readonly JournalAction[], instanceId: string): boolean =>
  acts.some(({ kind, target }) => kind === 'start' && target === instanceId);
