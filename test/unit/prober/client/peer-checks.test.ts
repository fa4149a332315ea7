import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { createPendingRequests } from '../../../../src/prober/client/open-requests.ts';
import { runPeerCheck } from '../../../../src/prober/peer-checks.ts';
import { Member, REPLY } from '../../../support/members/answering-member.ts';

const DEADLINE_MS = 500;
const NODE = { instanceId: 'i-1', address: '10.0.0.1' };

let member: Member;
let questions: ReturnType<typeof createPendingRequests>;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setImmediate', 'performance'] });
  member = new Member();
  questions = createPendingRequests(member, () => performance.now());
});
afterEach(() => {
  vi.useRealTimers();
});

describe('a peer witness', () => {
  const PEER = { instanceId: 'i-9', address: '10.0.0.9' };
  const cross = async (): Promise<string> => {
    const limits = { turn: 1, port: 5701, deadlineMs: DEADLINE_MS };
    const told = runPeerCheck(questions, { via: PEER, to: NODE }, limits);
    await vi.advanceTimersByTimeAsync(DEADLINE_MS + 1);
    const { via, to, answer } = await told;
    expect([via, to]).toEqual(['i-9', 'i-1']);
    return answer;
  };

  it('reads a key of the other member through the peer', async () => {
    expect(await cross()).toBe('ok');
    expect(member.asked[0]).toMatchObject({ address: PEER.address, owner: NODE.address });
  });

  it('is silent while there is no response, and sends no second request meanwhile', async () => {
    member.answers = 'holds';
    expect(await cross()).toBe('silent');
    expect(await cross()).toBe('silent');
    expect(member.asked).toHaveLength(1);
    member.release(REPLY);
    expect(await cross()).toBe('ok');
  });

  it('reports no broken link while it answers nothing itself', async () => {
    member.answers = 'holds';
    expect(await cross()).toBe('silent');
    member.isResponsive = false;
    expect(await cross()).toBe('none');
    member.isResponsive = true;
    expect(await cross()).toBe('silent');
  });

  it('does not report the late response of an earlier turn of the rotation', async () => {
    member.answers = 'holds';
    await cross();
    member.release(REPLY);
    await vi.advanceTimersByTimeAsync(20_000);
    expect(await cross()).toBe('silent');
  });

  it('that could not be queried reports nothing', async () => {
    member.connects = false;
    expect(await cross()).toBe('none');
    member.connects = true;
    member.owned = [];
    expect(await cross()).toBe('none');
  });

  it('requests the same partition again after 30 s, and either reply counts', async () => {
    member.answers = 'holds';
    await cross();
    await vi.advanceTimersByTimeAsync(30_000);
    expect(await cross()).toBe('silent');
    expect(member.asked.map(({ partition }) => partition)).toEqual([null, 5]);
    member.releaseFirst({ outcome: 'lost' });
    expect(await cross()).toBe('silent');
    member.releaseFirst(REPLY);
    expect(await cross()).toBe('ok');
  });

  it('delays no round past its deadline while it connects, and connects once', async () => {
    member.connects = 'hangs';
    const spy = vi.spyOn(member, 'ask');
    expect([await cross(), await cross()]).toEqual(['none', 'none']);
    expect(spy).toHaveBeenCalledTimes(1);
  });
});
