/** `GetConsoleOutput`: the end of what a host has logged. */
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Handlers } from '../gateway/dispatch.ts';
import { text } from '../gateway/parameters.ts';
import { reply } from '../gateway/wire.ts';

/** EC2 keeps the last 64 KB. */
const CONSOLE_BYTES = 64 * 1_024;

/** @param logFolder where the hypervisor writes one file for each instance */
export const consoleHandlers = (logFolder: string): Handlers => ({
  ec2: {
    GetConsoleOutput: async (call) => {
      const instanceId = text(call.parameters, 'InstanceId');
      const log = await readFile(join(logFolder, `${basename(instanceId)}.log`)).catch(() => Buffer.alloc(0));
      return reply(call, { instanceId, output: log.subarray(-CONSOLE_BYTES).toString('base64') });
    },
  },
});
