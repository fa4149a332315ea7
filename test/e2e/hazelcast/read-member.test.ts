/**
 * Tests the read-member SSM document against real members. From Hazelcast 4.0 on, a member reports its own
 * configuration, wherever that was loaded from.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { backupReadingOf } from '../../../src/doctor/audit/backup-count.ts';
import { readHostText } from '../../../src/doctor/audit/host-text.ts';
import { scriptOf } from '../../support/host/documents.ts';
import { type Cluster, startCluster } from './cluster.ts';
import { CLUSTER, PORT, withElements } from './releases.ts';
import { isMissing, selectedClientReleases } from './selection.ts';

const SETTINGS = `
  <partition-group enabled="true" group-type="ZONE_AWARE"/>
  <map name="sessions"><backup-count>0</backup-count><async-backup-count>1</async-backup-count>
    <merge-policy>DiscardMergePolicy</merge-policy></map>
  <map name="_web_My Shop"><backup-count>0</backup-count>
    <eviction eviction-policy="LRU" max-size-policy="PER_NODE" size="1000"/>
    <near-cache><eviction eviction-policy="LFU" max-size-policy="ENTRY_COUNT" size="5"/></near-cache>
    <split-brain-protection-ref>all</split-brain-protection-ref></map>
  <split-brain-protection name="all" enabled="true"><minimum-cluster-size>3</minimum-cluster-size></split-brain-protection>
</hazelcast>`;
const CUSTOM_PROPERTIES = `
  <properties>
    <property name="hazelcast.max.no.heartbeat.seconds">300</property>
    <property name="hazelcast.shutdownhook.policy">GRACEFUL</property>
    <property name="our.secret">hunter2</property>`;

/** No service owns these members, so nothing could start them again. */
const NO_OWNER = 'start=no';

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
    expect(maps.flatMap(({ sizeLimit }) => sizeLimit ?? [])).toEqual([
      { policy: 'PER_NODE', size: '1000', isStored: false },
    ]);
    expect(protections).toEqual([{ name: 'all', members: 3 }]);
    expect(output).not.toContain('hunter2');
    // SSM truncates longer output.
    expect(output.length).toBeLessThan(2_500);
  });

  it('tells the host query its lowest synchronous backup count, or that it is unread', async () => {
    const ask = async (name: string): Promise<string> => await run('ask-host', name);
    expect([await ask(CLUSTER), await ask('other')]).toEqual([
      `config backups=0 groups=ZONE_AWARE async ${NO_OWNER}\n`,
      `config unread ${NO_OWNER}\n`,
    ]);
  });

  it('reports nothing to a client of another cluster', async () => {
    const { settings, maps } = readHostText('i-1', await run('read-member', 'other'));
    expect([settings['configuration'], maps]).toEqual([undefined, []]);
    expect(settings['MaxHeapSize']).toBe('160m');
  });
});

const TWO_BACKUPS =
  '<instance-name>application-one</instance-name><map name="default"><backup-count>2</backup-count></map>';
const NO_STATISTICS =
  '<map name="a"><backup-count>2</backup-count><statistics-enabled>false</statistics-enabled></map>';

describe.skipIf(isMissing).each(selectedClientReleases(['5.7.0']))('two backups by default in $version', (release) => {
  it.for([
    { beside: 'clients', embed: 'clients', answer: 'backups=2 groups=no', count: 2 },
    { beside: 'a nameless map', embed: 'nameless', answer: 'backups=1 groups=no', count: null },
    { beside: 'a map of Vert.x', xml: '<map name="__vertx.haInfo"/>', answer: 'backups=1 groups=no', count: 1 },
    { beside: 'a map without statistics', xml: NO_STATISTICS, answer: 'backups=2 groups=no nostats', count: 2 },
    { beside: 'a member on a distant port', embed: 'member web 6100', answer: 'second', count: null },
    { beside: 'a member with a similar name', embed: 'member application-two 5702', answer: 'second', count: null },
  ])('beside $beside', async ({ xml = '', embed, answer, count }, { onTestFinished }) => {
    const cluster = await startCluster(withElements(release, TWO_BACKUPS + xml), 91, { size: 1, heapMb: 200 });
    onTestFinished(async () => await cluster.stop());
    if (embed !== undefined) await cluster.members[0]?.tell(`embed ${embed}`, 'embedded');

    const host = readHostText('i-1', await run('read-member', CLUSTER));

    expect(await run('ask-host', CLUSTER)).toBe(`config ${answer} ${NO_OWNER}\n`);
    expect(host.settings['configuration']).toBe('member');
    expect(backupReadingOf([host], { ids: ['i-1'], maps: null, atMs: 0 }).count).toBe(count);
  });
});
