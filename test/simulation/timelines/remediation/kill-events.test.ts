import { expect, it } from 'vitest';
import { eventsOf } from '../../../../src/aws/telemetry/report-events.ts';
import { FAULTS, processFault } from '../../stories/faults.ts';
import { story } from '../../stories/story.ts';
import { drive } from '../../world/drive.ts';
import type { Trouble } from '../../world/faults.ts';
import { type Fleet, SET_UP } from '../../world/fleet.ts';

const { hang, gc } = FAULTS;
const pause = (lastsMs: number) => processFault({ kind: 'pause', lastsMs });

it.each<readonly [string, Partial<Fleet>, readonly Trouble[], readonly string[]]>([
  ['an unconditional kill', { profile: 'balanced', policy: {} }, [hang(2)], ['i-2']],
  ['a witnessed kill', {}, [hang(2)], ['i-2']],
  ['a timed kill', {}, [pause(60_000)(2)], ['i-2']],
  ['a majority restart', {}, [hang(1), hang(2)], ['i-1', 'i-2']],
  ['a witnessed kill that SSM reports late', { ssmReportMs: 12_000 }, [hang(2)], ['i-2']],
  ['a timed kill that SSM reports late', { ssmReportMs: 4_000 }, [pause(60_000)(2)], ['i-2']],
  ['a majority restart that SSM reports late', { ssmReportMs: 12_000 }, [hang(1), hang(2)], ['i-1', 'i-2']],
  ['a member that its host spares', {}, [gc(2)], []],
  ['a majority of which one is spared', {}, [hang(1), pause(9_500)(2)], ['i-1']],
])('exactly the killed members have one kill event each: %s', async (name, fleet, faults, killed) => {
  const { reports, truth, acts } = await drive(story(name, 2, { ...SET_UP, ...fleet }, faults).script);
  const kills = reports
    .flatMap((report) => eventsOf(report, []))
    .flatMap((event) => (event.name === 'EvictionStepped' && event.detail.act === 'kill' ? [event.detail] : []));
  const sent = acts.flatMap(({ act }) => (act.kind === 'kill' ? [act] : []));
  const asked = acts.flatMap(({ act }) =>
    act.kind === 'kill' || act.kind === 'quarantine' ? act.target.instanceId : [],
  );

  expect(new Set(asked).size).toBe(faults.length);
  expect(truth.groups.blue.data.departures.map(({ node }) => node.instanceId)).toEqual(killed);
  expect(kills).toMatchObject(
    killed.map((instanceId) => {
      const { fence, target } = sent.findLast((each) => each.target.instanceId === instanceId)!;
      return { instanceId, address: target.address, fence, outcome: 'done' };
    }),
  );
});
