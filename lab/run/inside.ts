/** One run, inside the lab's namespaces. Reads the scenario from its argument, and writes the result to a file. */
import { writeResults } from '../measure/result.ts';
import { findScenario } from '../scenarios/all.ts';
import { takeLock } from '../setup/lock.ts';
import type { RunJob } from './launch.ts';
import { play } from './play.ts';

// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- written by launch.ts, the same program
const argument = JSON.parse(process.argv[2] ?? '{}') as RunJob;

try {
  const scenario = findScenario(argument.scenario, argument.play);
  if (scenario === undefined) throw new Error(`no scenario ${argument.scenario}`);
  const onBooted = await takeLock('boot');
  await writeResults(argument.result, [await play(scenario, argument.play, onBooted)]);
  process.exit(0);
} catch (error) {
  console.error(error);
  process.exit(1);
}
