/**
 * Stores the definitions of recurring schedules. A template creates them, and the Scheduler API can read and replace
 * them.
 */
import { AwsError } from '../gateway/aws-error.ts';
import type { Handlers } from '../gateway/dispatch.ts';
import { optionalText, type Parameters, record, text } from '../gateway/parameters.ts';
import { reply } from '../gateway/wire.ts';
import { parseRate, type Schedules } from './schedule.ts';

export interface ScheduleDefinitions {
  put: (name: string, definition: Parameters) => void;
  remove: (name: string) => void;
  readonly handlers: Handlers;
}

/** @param oneOffs handles the schedules that are not defined here */
export const createScheduleDefinitions = (schedules: Schedules, oneOffs: Handlers): ScheduleDefinitions => {
  const definitions = new Map<string, Parameters>();
  const put: ScheduleDefinitions['put'] = (name, definition) => {
    if (definition['State'] === 'DISABLED') schedules.remove(name);
    else start(schedules, name, definition);
    definitions.set(name, { State: 'ENABLED', ...definition, Name: name });
  };
  return {
    put,
    remove: (name) => {
      definitions.delete(name);
      schedules.remove(name);
    },
    handlers: {
      scheduler: {
        GetSchedule: async (call) => {
          const name = text(call.parameters, 'Name');
          const found = definitions.get(name);
          if (found !== undefined) return reply(call, found);
          throw new AwsError('ResourceNotFoundException', `Schedule ${name} does not exist.`, 404);
        },
        UpdateSchedule: async (call) => {
          const name = text(call.parameters, 'Name');
          const other = oneOffs['scheduler']?.['UpdateSchedule'];
          if (!definitions.has(name) && other !== undefined) return await other(call);
          put(name, call.parameters);
          return reply(call, {});
        },
      },
    },
  };
};

const start = (schedules: Schedules, name: string, definition: Parameters): void => {
  const target = record(definition, 'Target');
  const input = target['Input'];
  schedules.start({
    name,
    everyMs: parseRate(optionalText(definition, 'ScheduleExpression') ?? ''),
    functionName: optionalText(target, 'Arn') ?? '',
    roleArn: optionalText(target, 'RoleArn') ?? null,
    deadLetterArn: optionalText(record(target, 'DeadLetterConfig'), 'Arn') ?? null,
    input: typeof input === 'string' ? input : JSON.stringify(input ?? {}),
  });
};
