/** A missing memory forecast is reported, with a remedy. */
import { describe, expect, it } from 'vitest';
import { createMemoryTrendStore } from '../../../src/controller/memory-trends.ts';
import { activeGroupState } from '../../../src/core/model/state.ts';
import type { MemoryTrend } from '../../../src/core/model/stored/group.ts';
import { memoryCaveats } from '../../../src/views/caveats.ts';
import { statusOf, withMemoryCaveats } from '../../../src/views/status.ts';
import { statusReport } from '../../../src/views/status-report.ts';
import * as w from '../../support/core/observations.ts';
import { MemoryStore } from '../../support/fakes/memory-store.ts';
import { underHeadings } from '../../support/golden.ts';

const MINUTE_MS = 60_000;
const readAt = (minute: number) => [{ atS: w.T0 / 1_000 + 60 * minute, full: 5_000 }];
const completeTrend: MemoryTrend = { classes: readAt(10), heap: readAt(0) };

/** The caveats for member 3, while the other members report all metrics. */
const caveats = (filling: MemoryTrend | undefined, minutes = 20): readonly string[] => {
  const nodes = Object.entries(activeGroupState(w.quorate()).nodes).map(([id, node]) => {
    const own = id === 'i-3' ? filling : completeTrend;
    return [id, { ...node, worksSinceMs: w.T0, ...(own !== undefined && { filling: own }) }];
  });
  return memoryCaveats({ nodes: Object.fromEntries(nodes) }, w.T0 + minutes * MINUTE_MS);
};

describe('a memory forecast', () => {
  it('is reported as missing, with the cause', async () => {
    const trends: Readonly<Record<string, MemoryTrend | undefined>> = {
      'nothing tells it': undefined,
      'its host has said nothing': { classes: [], heap: [], askedAtS: 1 },
      'it has no limit': { ...completeTrend, classes: [], isFree: true },
      'classes come and go': { ...completeTrend, classes: [] },
      'classes were dropped since': { ...completeTrend, classes: readAt(1) },
      'only classes are told': { ...completeTrend, heap: [] },
    };

    const text = underHeadings(Object.entries(trends).map(([name, trend]) => [name, caveats(trend).join('\n')]));

    await expect(text).toMatchFileSnapshot('golden/memory-caveats.txt');
  });

  it('is reported as missing by status, if the stored note can be read', async () => {
    const store = new MemoryStore();
    const nowMs = w.T0 + 20 * MINUTE_MS;
    const state = w.withActiveGroup(w.quorate(), { lastTickMs: nowMs });
    const nodes = Object.entries(activeGroupState(state).nodes).map(([id, node]) => [
      id,
      { ...node, filling: { ...completeTrend, heap: [] } },
    ]);
    await createMemoryTrendStore(store, 'api').note(w.withActiveGroup(state, { nodes: Object.fromEntries(nodes) }));
    const status = statusOf('api', { ...(await store.load('api')), state }, nowMs);
    const statusCaveats = async () => statusReport(await withMemoryCaveats(status, store)).caveats;

    expect(await statusCaveats()).toEqual([expect.stringMatching(/^no forecast of the heap for any member/)]);
    store.down = true;
    expect(await statusCaveats()).toEqual([expect.stringMatching(/cannot be read$/)]);
  });

  it('is not reported as missing when it exists, or when a member has only just become healthy', () => {
    expect(caveats(completeTrend)).toEqual([]);
    expect(caveats(undefined, 10)).toEqual([]);
  });
});
