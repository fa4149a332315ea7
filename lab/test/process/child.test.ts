import { describe, expect, it } from 'vitest';
import { type Child, startChild } from '../../namespaces/child.ts';
import type { FixtureProtocol } from '../support/child-fixture.ts';
import { eventually } from '../support/target.ts';

const start = async (how: 'ready' | 'exit') => {
  const told: string[] = [];
  const child: Child<FixtureProtocol> = await startChild<FixtureProtocol>({
    namespace: null,
    script: new URL('../support/child-fixture.ts', import.meta.url),
    argument: { start: how },
    onMessage: ({ echo }) => told.push(echo),
  });
  return { child, told };
};

describe('a child process', () => {
  it('receives its argument and exchanges messages in both directions', async () => {
    const { child, told } = await start('ready');
    child.send({ order: 'echo' });
    await eventually(
      () => told,
      (so) => so.length > 0,
    );
    expect(told).toEqual(['ready']);
    await child.stop();
    expect(child.ended()).toBe('support/child-fixture.ts ended: code 0');
  });

  it('fails to start when it ends before it is ready', async () => {
    await expect(start('exit')).rejects.toThrow('ended: code 3');
  });

  it('that is killed leaves no caller waiting', async () => {
    const { child } = await start('ready');
    child.send({ order: 'die' });
    expect(await child.whenEnded).toContain('SIGKILL');
    expect(() => child.send({ order: 'echo' })).toThrow('SIGKILL');
    await child.stop();
  });

  it('is killed when it does not end by itself', async () => {
    const { child, told } = await start('ready');
    child.send({ order: 'ignore-end' });
    await eventually(
      () => told,
      (so) => so.includes('deaf'),
    );
    await child.stop();
    expect(child.ended()).toContain('SIGKILL');
  });
});
