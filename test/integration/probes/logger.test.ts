import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

it('writes one JSON object per line, without characters that would display as a second line', async () => {
  const log = resolve(import.meta.dirname, '../../../src/system/log.ts');
  const program = `import { createLog } from ${JSON.stringify(log)};
    const log = createLog();
    log.info('two\\nlines', { fleet: 'shop', reply: { by: 'a\\u202eb\\u001b[2J' } });
    log.warn('careful', {});`;
  const ran = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program]);
  const lines = `${ran.stdout}${ran.stderr}`.trim().split('\n');
  expect(lines.map((line) => JSON.parse(line))).toMatchObject([
    { level: 'INFO', message: 'two lines', fleet: 'shop', reply: { by: 'ab?[2J' } },
    { level: 'WARN', message: 'careful', service: 'quorate', sampling_rate: 0 },
  ]);
});

it('follows POWERTOOLS_LOG_LEVEL and names the X-Ray trace', async () => {
  const log = resolve(import.meta.dirname, '../../../src/system/log.ts');
  const program = `import { createLog } from ${JSON.stringify(log)};
    createLog().info('quiet', {});
    createLog().warn('careful', {});`;
  const env = { POWERTOOLS_LOG_LEVEL: 'WARN', _X_AMZN_TRACE_ID: 'Root=1-abc;Sampled=1' };
  const ran = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], {
    env,
  });
  expect(ran.stdout).toBe('');
  expect(JSON.parse(ran.stderr)).toMatchObject({ message: 'careful', xray_trace_id: '1-abc' });
});
