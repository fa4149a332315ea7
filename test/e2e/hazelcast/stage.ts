/** The fixture that the cases of one release share: three members and one prober. */
import { afterAll, beforeAll } from 'vitest';
import { type Cluster, eventually, type Member, startCluster } from './cluster.ts';
import { type ClusterProber, canaryOf, createClusterProber } from './prober.ts';
import type { Release } from './releases.ts';

/**
 * The timeout for detecting that a member has returned or left. Detection is normally immediate, but the machine may be
 * busy.
 */
export const SOON_MS = 30_000;

export interface ClusterFixture {
  readonly release: Release;
  /** Whether the canary uses the Hazelcast client. 2.x uses REST, and 3.x has no canary. */
  readonly hasClient: boolean;
  readonly hasCanary: boolean;
  readonly observer: () => ClusterProber;
  readonly all: () => readonly Member[];
  readonly addresses: () => readonly string[];
  /** Any of the three members, not necessarily the oldest. */
  readonly first: () => Member;
  readonly second: () => Member;
  readonly third: () => Member;
  /** Waits until the canary of each member has this result. @throws Error with the actual canary results */
  readonly untilCanaries: (members: readonly Member[], answer: string) => Promise<void>;
}

/**
 * Registers the hooks that start and stop the cluster. Call it inside a `describe`.
 * @param net second octet of the members' addresses
 */
export const useClusterFixture = (release: Release, net: number): ClusterFixture => {
  let cluster: Cluster | null = null;
  let observer: ClusterProber | null = null;
  beforeAll(async () => {
    cluster = await startCluster(release, net);
    observer = createClusterProber(release);
  });
  afterAll(async () => {
    observer?.close();
    await cluster?.stop();
  });
  const all = (): readonly Member[] => present(cluster).members;
  const member = (n: number) => (): Member => present(all()[n]);
  return {
    release,
    hasClient: release.line === '4.x' || release.line === '5.x',
    hasCanary: release.line !== '3.x',
    observer: () => present(observer),
    all,
    addresses: () => all().map(({ address }) => address),
    first: member(0),
    second: member(1),
    third: member(2),
    untilCanaries: async (members, answer) => {
      let seen: readonly string[] = [];
      const isTrue = async (): Promise<boolean> => {
        const round = await present(observer).see(all());
        seen = members.map((each) => canaryOf(round, each));
        return seen.every((each) => each === answer);
      };
      await eventually(SOON_MS, `every canary is ${answer}`, isTrue).catch((error: unknown) => {
        throw new Error(`${String(error)}, but ${seen.join()}`);
      });
    },
  };
};

const present = <T>(value: T | null | undefined): T => {
  if (value === null || value === undefined) throw new Error('the stage is not set');
  return value;
};

/** The expected canary result: `answer`, or `none/off` for a release without a canary. */
export const expectedCanary = ({ hasCanary }: ClusterFixture, answer: string): string =>
  hasCanary ? answer : 'none/off';
