/**
 * The prober's contract for every Hazelcast release line, tested on three real members. The cases build on each other.
 */
import { describe } from 'vitest';
import type { HazelcastLine } from '../../../src/config/fleet.ts';
import { clientCases } from './cases/client.ts';
import { healthyCases } from './cases/healthy.ts';
import { hungCases } from './cases/hung.ts';
import { killedCases } from './cases/killed.ts';
import { proberCases } from './cases/probers.ts';
import { stuckByClient, stuckByRest, stuckUndetectable } from './cases/stuck.ts';
import { RELEASES, type Release } from './releases.ts';
import { type ClusterFixture, useClusterFixture } from './stage.ts';

const STUCK: Readonly<Record<HazelcastLine, (stage: ClusterFixture) => void>> = {
  '2.x': stuckByRest,
  '3.x': stuckUndetectable,
  '4.x': stuckByClient,
  '5.x': stuckByClient,
};

export const describeRelease = (release: Release, net: number): void => {
  describe(`Hazelcast ${release.version}`, () => {
    const stage = useClusterFixture(release, net);
    healthyCases(stage);
    if (stage.hasClient) clientCases(stage);
    if (release === RELEASES.at(-1)) proberCases(stage);
    hungCases(stage);
    STUCK[release.line](stage);
    killedCases(stage);
  });
};
