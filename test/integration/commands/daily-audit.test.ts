/** The daily audit notifies operators once of each new finding. */
import { beforeEach, describe, expect, it } from 'vitest';
import type { Advice } from '../../../src/controller/ports.ts';
import { auditDaily } from '../../../src/doctor/audit/daily.ts';
import { attributes, goodAudit, groupWith, outputOf, targetGroup } from '../../support/audit/answers.ts';
import { GOOD_FACTS, GOOD_HOST } from '../../support/audit/fleet.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { xmlError } from '../../support/aws/wire-server.ts';
import { quorate, T0, withActiveGroup } from '../../support/core/observations.ts';
import { MemoryStore } from '../../support/fakes/memory-store.ts';

/** A fleet that has taken every step to the recommended set-up except the profile `fast`, and so gets no advice. */
const HOST = GOOD_HOST.replace('map=sessions 1', 'map=default 2');
const preparedAudit = () => ({
  ...goodAudit(),
  ListCommandInvocations: outputOf(HOST),
  DescribeTargetGroups: targetGroup('/health', 5),
});

const { clients, answer } = useWire(preparedAudit);

describe('the daily audit', () => {
  let store: MemoryStore;
  beforeEach(() => {
    store = new MemoryStore();
    store.put(GOOD_FACTS.fleet.name, { state: quorate() });
  });

  /** @returns the notifications that were sent */
  const audit = async (): Promise<readonly Advice[]> => {
    const notifications: Advice[] = [];
    const fleet = { ...GOOD_FACTS.fleet, policy: { ...GOOD_FACTS.fleet.policy, restartMajority: true as const } };
    const sources = { fleet, clients: clients(), store, stage: 'prod', nowMs: T0 };
    await auditDaily(sources, { nowMs: () => T0 }, async (advice) => {
      notifications.push(advice);
      await Promise.resolve();
    });
    return notifications;
  };
  const slowHeartbeat = outputOf(HOST.replace('seconds=60', 'seconds=300'));

  it('sends nothing when there are no findings', async () => {
    expect(await audit()).toEqual([]);
  });

  it('recommends the profile fast once, 14 days after the last silence', async () => {
    const withSilence = (daysAgo: number): void => {
      const longest = [{ instanceId: 'i-1', endedAtMs: T0 - daysAgo * 86_400_000, lastedMs: 900 }];
      const silences = { watchedSinceMs: 0, longest, recent: [] };
      store.put(GOOD_FACTS.fleet.name, { state: { ...quorate(), silences } });
    };
    withSilence(13);
    expect(await audit()).toEqual([]);
    withSilence(14);
    expect(await audit()).toMatchObject([{ lines: [expect.stringMatching(/^profile fast: /)] }]);
    expect(await audit()).toEqual([]);
  });

  it('warns once of a watchdog', async () => {
    answer({ ListCommandInvocations: outputOf(HOST.replace('monit=no', 'monit=yes')) });
    expect(await audit()).toMatchObject([{ lines: [expect.stringMatching(/^monit is running on .* Fix: /)] }]);
    expect(await audit()).toEqual([]);
  });

  it('notifies once of each finding, with its cost and remedy', async () => {
    answer({ ListCommandInvocations: slowHeartbeat });
    expect(await audit()).toEqual([
      {
        subject: `${GOOD_FACTS.fleet.name}: a setting costs seconds or sessions`,
        lines: [
          expect.stringMatching(
            /^long heartbeat timeout: .* is 300 on .*\. Cost: requests fail for 240 s longer when a member hangs .*You: set .* Requires: a rolling restart\.$/,
          ),
        ],
        command: 'audit',
      },
    ]);
    expect(await audit()).toEqual([]);

    answer({
      DescribeTargetGroupAttributes: attributes(300),
      DescribeAutoScalingGroups: groupWith('EC2,ELB'),
    });
    const [next] = await audit();
    expect(next?.lines).toEqual([
      expect.stringMatching(/^deregistration delay: /),
      expect.stringMatching(/^health check type: .* Worsens: .*threads are stuck/),
    ]);
  });

  it('stores only the names of its findings, and accepts those of another version', async () => {
    const { name } = GOOD_FACTS.fleet;
    await store.notes.write(name, 'audit', '["of a later version","heart-beat time-out"]');
    const host = HOST.replace('seconds=60', 'seconds=300').replace('map=', 'size-limit=PER_NODE 1000\nmap=');
    answer({ ListCommandInvocations: outputOf(host) });

    expect(await audit()).toMatchObject([{ lines: [expect.stringMatching(/^size limit on a session map: /)] }]);
    expect(await store.notes.read(name, 'audit')).toBe('["size limit","heart-beat time-out"]');
  });

  it('keeps a new finding for a day without an incident', async () => {
    answer({ ListCommandInvocations: slowHeartbeat });
    store.put(GOOD_FACTS.fleet.name, { state: withActiveGroup(quorate(), { cluster: 'QuorumLost' }) });
    expect(await audit()).toEqual([]);
    store.put(GOOD_FACTS.fleet.name, { state: quorate() });
    expect(await audit()).toHaveLength(1);
  });

  it('notifies again when a fixed finding returns, but not after an incomplete read', async () => {
    const denied = xmlError('AccessDenied', 'not authorized', 403);
    answer({ ListCommandInvocations: slowHeartbeat });
    await audit();
    answer({ ListCommandInvocations: outputOf(HOST), DescribeLifecycleHooks: denied });
    expect(await audit()).toEqual([]);
    answer({ ListCommandInvocations: slowHeartbeat });
    expect(await audit()).toEqual([]);

    answer(preparedAudit());
    expect(await audit()).toEqual([]);
    answer({ ListCommandInvocations: slowHeartbeat });
    expect(await audit()).toHaveLength(1);
  });
});
