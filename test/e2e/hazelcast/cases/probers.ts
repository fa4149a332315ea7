/**
 * Tests probers as they run in Lambda: packaged, and frozen between probe rounds. These cases do not depend on the
 * Hazelcast release line, so they run on only one.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { putFleets } from '../../../../src/deploy/watched-fleets.ts';
import { readEvaluatedReply } from '../../../../src/prober/protocol-results.ts';
import { bundle } from '../../../../tools/bundle.ts';
import { eventually } from '../cluster.ts';
import { startFreezableProber } from '../frozen.ts';
import { requestOf } from '../prober.ts';
import { type ClusterFixture, SOON_MS } from '../stage.ts';

/** Lambda freezes a prober between rounds. For a thorough run, set `FREEZE_S` longer than any timeout of the client. */
const FREEZE_MS = Number(process.env['FREEZE_S'] ?? 2) * 1_000;

export const proberCases = ({ release, observer, all }: ClusterFixture): void => {
  it('is probed by the packaged prober', async () => {
    const { fleet } = observer();
    const folder = await mkdtemp(join(tmpdir(), 'quorate-prober-'));
    await bundle(['probe'], folder);
    await putFleets({ source: 'fleets.yml', path: '', sha256: '', fleets: [fleet] }, folder);
    const url = pathToFileURL(join(folder, 'probe/index.js')).href;
    const { handler } = (await import(url)) as { handler: (event: unknown) => Promise<unknown> };
    const canaries = async (): Promise<string> => {
      const reply = readEvaluatedReply(await handler(requestOf(fleet, all())));
      return Object.values(reply.ok ? reply.value.findings : {})
        .map(({ work }) => work)
        .join();
    };
    await eventually(SOON_MS, 'it is connected', async () => (await canaries()) === 'done,done,done');

    expect(await canaries()).toBe('done,done,done');
    await rm(folder, { recursive: true });
  });

  it('is probed again at once by a prober that was frozen', async () => {
    const frozen = await startFreezableProber(release.version, all());
    await eventually(SOON_MS, 'it is connected', async () => (await frozen.look()) === 'ok,ok,ok');
    await frozen.freeze(FREEZE_MS);
    const canaryResults = await frozen.look();
    frozen.stop();

    expect(canaryResults).toBe('ok,ok,ok');
  });
};
