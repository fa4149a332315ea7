/** `npm run drill -- COMMAND`: sends a command to the `npm run lab -- cloud` of this checkout. */
import { readlink } from 'node:fs/promises';
import { CommanderError } from 'commander';
import { drillProgram } from '../drill/commands.ts';
import { connectDrill } from '../drill/socket.ts';
import { reasonOf } from '../namespaces/command.ts';
import { PLAN } from '../run/interfaces.ts';
import { PATHS } from '../setup/paths.ts';

const port = Number(URL.parse(process.env['AWS_ENDPOINT_URL'] ?? '')?.port || PLAN.endpointPort);
const absent = `no lab with a fleet is ready on port ${port}. Run npm run lab -- cloud in this checkout, and paste the export line that it prints`;
// The link itself may be too long for a socket's path.
const socket = await readlink(PATHS.drill(port)).catch(() => PATHS.drill(port));

// A reader such as `head` may close the pipe before `--follow` ends.
process.stdout.once('error', () => process.exit(0));

try {
  await drillProgram(connectDrill(socket, absent), console.log).parseAsync();
} catch (error) {
  if (error instanceof CommanderError) process.exit(error.exitCode === 0 ? 0 : 2);
  console.error(reasonOf(error));
  process.exitCode = 1;
}
