/**
 * Decides whether a setting of the fleet is known. The fleet has the value of its worst host, so the setting is known
 * only if every host shows it. The values of the other hosts still count for findings.
 */
import { UNKNOWN } from './bounds.ts';
import type { HostFacts } from './facts.ts';
import { type Flag, NOTHING, namesOf, type SettingsPart } from './part.ts';
import type { RecoverySettings } from './recovery-settings.ts';

/** A value that was read, but that something unread on the same host may change. */
interface Unconfirmed<T> {
  readonly unconfirmed: T;
}

export type HostValue<T> = T | Unconfirmed<T> | typeof UNKNOWN;

export const isUnconfirmed = <T>(value: HostValue<T>): value is Unconfirmed<T> =>
  typeof value === 'object' && value !== null && 'unconfirmed' in value;

export const confirmedIf = <T>(isConfirmed: boolean, value: T): HostValue<T> =>
  isConfirmed ? value : { unconfirmed: value };

type Quantity = {
  [K in keyof RecoverySettings]: RecoverySettings[K] extends number ? K : never;
}[keyof RecoverySettings];

interface Rule<T> {
  readonly valueOn: (host: HostFacts) => HostValue<T>;
  readonly worstOf: (...values: T[]) => T;
  /** Describes the worst value, given the hosts that have it. A setting without a description causes no finding. */
  readonly describe?: (value: T, hosts: readonly HostFacts[]) => string | undefined;
}

const fleetSetting = <T extends number | boolean>(
  name: Flag | Quantity,
  hosts: readonly HostFacts[],
  { valueOn, worstOf, describe }: Rule<T>,
): SettingsPart => {
  const read = hosts.flatMap((host) => {
    const value = valueOn(host);
    if (value === UNKNOWN) return [];
    return [{ host, value: isUnconfirmed(value) ? value.unconfirmed : value, isConfirmed: !isUnconfirmed(value) }];
  });
  if (read.length === 0) return NOTHING;
  const worst = worstOf(...read.map(({ value }) => value));
  const description = describe?.(
    worst,
    read.filter(({ value }) => value === worst).map(({ host }) => host),
  );
  const isKnown = read.length === hosts.length && read.every(({ isConfirmed }) => isConfirmed);
  return {
    recovery: { [name]: worst },
    descriptions: description === undefined ? {} : { [name]: description },
    partlyRead: isKnown ? [] : [name],
  };
};

export const fleetQuantity: (name: Quantity, hosts: readonly HostFacts[], rule: Rule<number>) => SettingsPart =
  fleetSetting;

/** A boolean setting, which is `false` for the fleet if it is on any host. */
export const fleetFlag = (
  name: Flag,
  hosts: readonly HostFacts[],
  valueOn: (host: HostFacts) => boolean | typeof UNKNOWN,
  describe: (instanceIds: string, wrong: readonly HostFacts[]) => string,
): SettingsPart =>
  fleetSetting<boolean>(name, hosts, {
    valueOn,
    worstOf: (...values) => values.every(Boolean),
    describe: (isRight, some) => (isRight ? undefined : describe(namesOf(some), some)),
  });
