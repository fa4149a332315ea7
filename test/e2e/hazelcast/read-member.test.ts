/**
 * Tests the read-member SSM document against real members. From Hazelcast 4.0 on, a member reports its own
 * configuration, wherever that was loaded from.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readHostText } from '../../../src/doctor/audit/host-text.ts';
import { scriptOf } from '../../support/host/documents.ts';
import { type Cluster, startCluster } from './cluster.ts';
import { CLUSTER, PORT } from './releases.ts';
import { isMissing, selectedClientReleases } from './selection.ts';

const SETTINGS = `
  <partition-group enabled="true" group-type="ZONE_AWARE"/>
  <map name="sessions"><backup-count>0</backup-count><async-backup-count>1</async-backup-count>
    <merge-policy>DiscardMergePolicy</merge-policy></map>
  <map name="_web_My Shop"><backup-count>0</backup-count>
    <split-brain-protection-ref>all</split-brain-protection-ref></map>
  <split-brain-protection name="all" enabled="true"><minimum-cluster-size>3</minimum-cluster-size></split-brain-protection>
</hazelcast>`;
const CUSTOM_PROPERTIES = `
  <properties>
    <property name="hazelcast.max.no.heartbeat.seconds">300</property>
    <property name="hazelcast.shutdownhook.policy">GRACEFUL</property>
    <property name="our.secret">hunter2</property>`;

const run = async (document: 'read-member' | 'ask-host', cluster: string): Promise<string> => {
  const env = {
    PATH: process.env['PATH'],
    SSM_Service: 'none.service',
    SSM_Port: `${PORT}`,
    SSM_Cluster: cluster,
    SSM_Reached: 'yes',
    SSM_InstanceId: 'i-1',
    AWS_SSM_INSTANCE_ID: 'i-1',
  };
  const { stdout } = await promisify(execFile)('bash', ['-c', scriptOf(document)], { env });
  return stdout;
};

describe.skipIf(isMissing).each(selectedClientReleases(['5.7.0']))('a member of Hazelcast $version', (release) => {
  let cluster: Cluster;
  beforeAll(async () => {
    const config = (own: string, all: readonly string[]): string =>
      release.config(own, all).replace('<properties>', CUSTOM_PROPERTIES).replace('</hazelcast>', SETTINGS);
    cluster = await startCluster({ ...release, config }, 91, { size: 1, heapMb: 160 });
  });
  afterAll(async () => {
    await cluster.stop();
  });

  it('reports its configuration, and no secret', async () => {
    const output = await run('read-member', CLUSTER);
    const { settings, maps, protections, failure } = readHostText('i-1', output);

    expect(failure).toBeNull();
    expect(settings).toMatchObject({
      configuration: 'member',
      'hazelcast.max.no.heartbeat.seconds': '300',
      'hazelcast.shutdownhook.policy': 'GRACEFUL',
      MaxHeapSize: '160m',
      java: expect.stringMatching(/^\d/),
      rest: 'true',
      zones: 'ZONE_AWARE',
    });
    expect(maps).toContainEqual({
      name: 'sessions',
      backups: 1,
      syncBackups: 0,
      mergePolicy: 'DiscardMergePolicy',
    });
    expect(maps).toContainEqual(expect.objectContaining({ name: '_web_My Shop', backups: 0 }));
    expect(protections).toEqual([{ name: 'all', members: 3 }]);
    expect(output).not.toContain('hunter2');
    // SSM truncates longer output.
    expect(output.length).toBeLessThan(2_500);
  });

  it('tells the host query its lowest synchronous backup count, or that it is unread', async () => {
    const ask = async (name: string): Promise<string> => await run('ask-host', name);
    expect([await ask(CLUSTER), await ask('other')]).toEqual([
      'config backups=0 groups=ZONE_AWARE\n',
      'config unread\n',
    ]);
  });

  it('reports nothing to a client of another cluster', async () => {
    const { settings, maps } = readHostText('i-1', await run('read-member', 'other'));
    expect([settings['configuration'], maps]).toEqual([undefined, []]);
    expect(settings['MaxHeapSize']).toBe('160m');
  });
});
