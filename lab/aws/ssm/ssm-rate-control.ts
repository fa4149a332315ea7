/**
 * SSM's rate controls for a command to several hosts (User Guide, "Run commands at scale"). SSM sends the command to
 * one host, then to two more after the first has acknowledged it, and so on. SSM stops sending after more than
 * `MaxErrors` failures.
 */
import { AwsError } from '../gateway/aws-error.ts';
import type { Invocation } from './ssm-command.ts';

/** @param maxErrors a count, or a percentage of the hosts. SSM's default is 0. */
export const errorsAllowedOf = (maxErrors: string | undefined, hosts: number): number => {
  const [, amount, percent] = /^(\d+)(%?)$/.exec(maxErrors ?? '0') ?? [];
  if (amount === undefined) {
    throw new AwsError('ValidationException', 'MaxErrors: a number or a percentage.');
  }
  return percent === '%' ? Math.floor((Number(amount) * hosts) / 100) : Number(amount);
};

/** The invocations that must be acknowledged before this one is sent. The waves have 1, 2, 4, ... hosts. */
export const earlierWavesOf = (invocation: Invocation, command: readonly Invocation[]): readonly Invocation[] => {
  const wave = Math.floor(Math.log2(command.indexOf(invocation) + 1));
  return command.slice(0, 2 ** wave - 1);
};

/** A delivery that timed out does not count against `MaxErrors`. */
export const errorsIn = (command: readonly Invocation[]): number =>
  command.filter(({ details }) => details === 'Failed' || details === 'ExecutionTimedOut').length;
