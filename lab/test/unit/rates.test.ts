import { expect, it } from 'vitest';
import { createRates } from '../../aws/gateway/rates.ts';

/** @returns a function that sends 200 calls at a time, and counts those that are admitted */
const newAccount = () => {
  let nowMs = 0;
  const isWithinRate = createRates(() => nowMs);
  return (name: string, atMs = 0): number => {
    const [service = '', action = ''] = name.split(':');
    nowMs = atMs;
    return Array.from({ length: 200 }).filter(() => isWithinRate({ service, action })).length;
  };
};

it("shares Lambda's 15 requests among its control plane, for a whole second", () => {
  const burst = newAccount();

  expect(burst('lambda:GetFunctionConfiguration')).toBe(15);
  expect([burst('lambda:GetFunction'), burst('lambda:Invoke')]).toEqual([100, 200]);
  expect([999, 1_000].map((atMs) => burst('lambda:GetFunctionConcurrency', atMs))).toEqual([0, 15]);
});

it("refills each of EC2's buckets, up to its size", () => {
  const burst = newAccount();

  expect([burst('ec2:DescribeInstances'), burst('ec2:DescribeSubnets')]).toEqual([100, 100]);
  expect([500, 60_000].map((atMs) => burst('ec2:DescribeInstances', atMs))).toEqual([10, 100]);
});
