import { expect, it } from 'vitest';
import { NO_WRITE, WriteLog } from '../../traffic/clients/write-log.ts';

it('counts an acknowledged write once, however many reads miss it', () => {
  const log = new WriteLog();
  log.beginWrite(1)();
  log.beginRead()(1);
  log.beginWrite(2)();
  log.beginRead()(1);
  log.beginRead()(NO_WRITE);
  expect(log.lost).toBe(1);
});

it('accepts any order of requests that overlap, and a late write that was never acknowledged', () => {
  const log = new WriteLog();
  const early = log.beginRead();
  const [first, second] = [log.beginWrite(1), log.beginWrite(2)];
  first();
  second();
  early(NO_WRITE);
  log.beginRead()(1);
  log.beginWrite(3);
  log.beginWrite(4)();
  log.beginRead()(3);
  expect(log.lost).toBe(0);
});
