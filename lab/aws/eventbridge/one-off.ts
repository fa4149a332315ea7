/**
 * One-off EventBridge schedules whose target is an Auto Scaling call ("universal targets"). The lab supports no other
 * call.
 */
import { ResumeProcessesCommand } from '@aws-sdk/client-auto-scaling';
import { PLAN } from '../../run/interfaces.ts';
import { AwsError } from '../gateway/aws-error.ts';
import type { Clients } from '../gateway/clients.ts';
import type { Handler, Handlers } from '../gateway/dispatch.ts';
import { asRecord, optionalText, type Parameters, record, text, texts } from '../gateway/parameters.ts';
import { reply } from '../gateway/wire.ts';
import type { Authority } from '../iam/authority.ts';
import type { Lookup } from '../iam/touched.ts';

export interface OneOffs {
  readonly handlers: Handlers;
  /** When each schedule is due, by name, in ms since the epoch. */
  readonly due: ReadonlyMap<string, number>;
  stop: () => void;
}

interface OneOffsParts {
  readonly clients: Pick<Clients, 'autoScaling'>;
  readonly authority: Pick<Authority, 'serviceRefusal'>;
  readonly lookup: Pick<Lookup, 'group'>;
  readonly onFailure: (what: string, error: unknown) => void;
}

const RESUME = 'arn:aws:scheduler:::aws-sdk:autoscaling:resumeProcesses';

/** The valid format of a schedule name (Scheduler API reference, "CreateSchedule"). */
const NAME = /^[\w.-]{1,64}$/;

interface OneOff {
  readonly atMs: number;
  readonly roleArn: string;
  readonly group: string;
  readonly processes: readonly string[];
}

export const createOneOffs = ({ clients, authority, lookup, onFailure }: OneOffsParts): OneOffs => {
  const timers = new Map<string, NodeJS.Timeout>();
  const due = new Map<string, number>();
  const forget = (name: string): boolean => {
    clearTimeout(timers.get(name));
    timers.delete(name);
    return due.delete(name);
  };
  const run = async ({ roleArn, group, processes }: OneOff): Promise<void> => {
    const found = lookup.group({ name: group });
    const refusal = authority.serviceRefusal({
      service: 'scheduler.amazonaws.com',
      roleArn,
      action: 'autoscaling:ResumeProcesses',
      resource: found?.arn ?? '',
      tags: found?.tags ?? {},
    });
    if (refusal !== null) throw new Error(refusal);
    const input = { AutoScalingGroupName: group, ScalingProcesses: [...processes] };
    await clients.autoScaling.send(new ResumeProcessesCommand(input));
  };
  const keep = (name: string, oneOff: OneOff): void => {
    forget(name);
    due.set(name, oneOff.atMs);
    const happen = (): void => {
      // A one-off schedule deletes itself after it fires.
      forget(name);
      run(oneOff).catch((error: unknown) => onFailure(`schedule ${name}`, error));
    };
    timers.set(name, setTimeout(happen, Math.max(0, oneOff.atMs - Date.now())));
  };
  const answered =
    (isNew: boolean): Handler =>
    async (call) => {
      const name = text(call.parameters, 'Name');
      requireToken(optionalText(call.parameters, 'ClientToken'));
      if (!NAME.test(name)) throw new AwsError('ValidationException', `${name} is no name`);
      const isKnown = due.has(name);
      if (isKnown && isNew) {
        throw new AwsError('ConflictException', `Schedule ${name} already exists.`, 409);
      }
      if (!isKnown && !isNew) throw notFound(name);
      keep(name, readOneOff(call.parameters));
      return reply(call, { ScheduleArn: arnOf(name) });
    };
  return {
    due,
    handlers: {
      scheduler: {
        CreateSchedule: answered(true),
        UpdateSchedule: answered(false),
        DeleteSchedule: async (call) => {
          const name = text(call.parameters, 'Name');
          requireToken(/[?&]clientToken=([^&]+)/.exec(call.request.path)?.[1]);
          if (!forget(name)) throw notFound(name);
          return reply(call, {});
        },
        '*': async (call) => {
          throw new AwsError('InvalidAction', `The lab does not know scheduler:${call.action}`);
        },
      },
    },
    stop: () => {
      for (const name of due.keys()) forget(name);
    },
  };
};

/** EventBridge Scheduler rejects a request that has no client token (aws/aws-sdk-js-v3 issue 4212). */
const requireToken = (token: string | undefined): void => {
  if (token === undefined) throw new AwsError('ValidationException', 'ClientToken cannot be empty.');
};

const arnOf = (name: string): string => `arn:aws:scheduler:${PLAN.region}:${PLAN.account}:schedule/default/${name}`;

const notFound = (name: string): AwsError =>
  new AwsError('ResourceNotFoundException', `Schedule ${name} does not exist.`, 404);

/** @throws AwsError for anything that the lab does not emulate. */
const readOneOff = (parameters: Parameters): OneOff => {
  const target = record(parameters, 'Target');
  const expression = text(parameters, 'ScheduleExpression');
  const [, at = ''] = /^at\((\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)\)$/.exec(expression) ?? [];
  const isKnown =
    at !== '' &&
    text(target, 'Arn') === RESUME &&
    text(record(parameters, 'FlexibleTimeWindow'), 'Mode') === 'OFF' &&
    optionalText(parameters, 'ActionAfterCompletion') === 'DELETE';
  if (!isKnown) {
    const message = `The lab runs one-off schedules of ${RESUME} only, found ${expression}`;
    throw new AwsError('ValidationException', message);
  }
  const input = asRecord(JSON.parse(text(target, 'Input')));
  return {
    atMs: Date.parse(`${at}Z`),
    roleArn: text(target, 'RoleArn'),
    group: text(input, 'AutoScalingGroupName'),
    processes: texts(input, 'ScalingProcesses'),
  };
};
