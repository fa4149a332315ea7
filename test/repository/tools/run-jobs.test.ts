import { describe, expect, it, vi } from 'vitest';
import { batchesOf, jobsUpTo } from '../../../tools/test/jobs.ts';
import { prepareBeside } from '../../../tools/test/run-jobs.ts';

const jobs = jobsUpTo('test');
const batchWith = (name: string) => batchesOf(jobs).find((batch) => batch.some((job) => job.name === name))!;

describe('downloads and builds for later jobs', () => {
  it('run beside the unit tests', async () => {
    const provide = vi.fn().mockResolvedValue([]);
    await prepareBeside(batchWith('unit'), jobs, provide);
    expect(provide).toHaveBeenCalledWith(['lab', 'functions']);
  });

  it.each(['host-scripts', 'eviction'])('do not run beside %s, which has real deadlines', async (name) => {
    const provide = vi.fn().mockResolvedValue([]);
    await prepareBeside(batchWith(name), jobs, provide);
    expect(provide).not.toHaveBeenCalled();
  });

  it('do not fail the unit tests', async () => {
    const provide = vi.fn().mockRejectedValue(new Error('Maven reaches no repository'));
    await expect(prepareBeside(batchWith('unit'), jobs, provide)).resolves.toBeUndefined();
  });
});
