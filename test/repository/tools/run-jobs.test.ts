import { describe, expect, it, vi } from 'vitest';
import { jobsUpTo } from '../../../tools/test/jobs.ts';
import { prepareBeside } from '../../../tools/test/run-jobs.ts';

const jobs = jobsUpTo('test');
const jobNamed = (name: string) => jobs.find((job) => job.name === name)!;

describe('downloads and builds for later jobs', () => {
  it('run beside the unit tests', async () => {
    const provide = vi.fn().mockResolvedValue([]);
    await prepareBeside(jobNamed('unit'), jobs, provide);
    expect(provide).toHaveBeenCalledWith(['lab', 'functions']);
  });

  it.each(['aws-calls', 'eviction'])('do not run beside %s, which has real deadlines', async (name) => {
    const provide = vi.fn().mockResolvedValue([]);
    await prepareBeside(jobNamed(name), jobs, provide);
    expect(provide).not.toHaveBeenCalled();
  });

  it('do not fail the unit tests', async () => {
    const provide = vi.fn().mockRejectedValue(new Error('Maven reaches no repository'));
    await expect(prepareBeside(jobNamed('unit'), jobs, provide)).resolves.toBeUndefined();
  });
});
