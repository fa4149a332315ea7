/**
 * Compares the next instance with the running members. They prove only the settings that they were launched with, so a
 * difference is not checked until an instance has started with it.
 */
import type { Instance as Described } from '@aws-sdk/client-ec2';
import { profileNameOf } from '../aws/launch-template.ts';
import { anyHasUserData } from '../aws/user-data.ts';
import type { CheckContext } from '../context.ts';
import { type Check, failed, notChecked, warning } from '../report.ts';
import { PROVE_LAUNCH } from './history.ts';
import type { NextInstance } from './next-instance.ts';

/** Finds launch settings that would keep Quorate from sending commands to the next instance or terminating it. */
export const hostProblems = ({ source, settings, running }: NextInstance): readonly Check[] => {
  const { profile, hasMetadata, protections } = settings;
  const profiles = running.map(({ IamInstanceProfile }) => profileNameOf(IamInstanceProfile?.Arn));
  const isNew = running.length > 0 && !profiles.includes(profile);
  const change = (id: string, what: string, how: string): Check =>
    failed(id, `${source} ${what}`, `${how} in a new version, and point the group to it`);
  const noSsm = 'so SSM could not reach the next instance';
  const unproven = `${source} has the instance profile ${profile}, which no running member has, so SSM may not reach the next instance`;
  return [
    isNew &&
      profile === undefined &&
      change('launch-profile', `has no instance profile, ${noSsm}`, `set it to ${profiles[0]}`),
    isNew && profile !== undefined && { ...notChecked('launch-profile', unproven), fix: PROVE_LAUNCH },
    !hasMetadata && change('launch-metadata', `turns instance metadata off, ${noSsm}`, 'turn it on'),
    ...protections.map((kind) =>
      change('launch-protection', `sets ${kind} protection, which blocks a forced termination`, 'turn it off'),
    ),
  ].filter((check) => check !== false);
};

/**
 * Warns of what no running member has started with. The verdict is not affected, because every release of an image
 * passes through this state, and a standby with an image of its own stays in it. The launch templates of a mixed group
 * count as one, because Auto Scaling may never choose some of them.
 * @throws CallFailed
 */
export const checkUnproven = async (context: CheckContext, all: readonly NextInstance[]): Promise<readonly Check[]> => {
  const differences = await Promise.all(all.map(async (next) => await differencesOf(context, next)));
  const [next] = all;
  if (next === undefined || next.running.length === 0 || differences.some(({ length }) => length === 0)) return [];
  const detail = `no running member has started with what ${next.source} has: ${differences[0]?.join(', ')}`;
  return [{ ...warning('launch-unproven', detail), fix: PROVE_LAUNCH }];
};

const differencesOf = async (
  { clients, members, signal }: CheckContext,
  { settings, running, joins }: NextInstance,
): Promise<readonly string[]> => {
  const { image = '', metadata, userData } = settings;
  const noneHas = (has: (member: Described) => boolean): boolean => !running.some(has);
  // Doctor may read the user data only of tagged instances. That of a standby differs by design.
  const isComparable = joins && members.every(({ tagged }) => tagged);
  const hasNewUserData = isComparable && !(await anyHasUserData(clients.retried.ec2, members, userData, signal));
  const { HttpTokens, HttpPutResponseHopLimit: hops = Infinity } = metadata;
  return [
    image.startsWith('ami-') && noneHas(({ ImageId }) => ImageId === image) && `image ${image}`,
    hasNewUserData && 'other user data',
    HttpTokens === 'required' && noneHas((each) => each.MetadataOptions?.HttpTokens !== 'optional') && 'IMDSv2 only',
    noneHas((each) => (each.MetadataOptions?.HttpPutResponseHopLimit ?? 0) <= hops) &&
      `a metadata hop limit of ${hops}`,
  ].filter((difference) => difference !== false);
};
