/**
 * `node test/properties/long.ts [--ticks N] [--seed N] [--no-shrink]`: plays stories of the property tests with fresh seeds until the controller has
 * ticked that often (default 2,000,000), and prints the shortest story of each kind that went wrong. Exit 1 when there is one.
 * It also prints how many actionable faults were mitigated within their tolerance + 6 s, and the safety rules that delayed the rest.
 */
import { parseArgs } from 'node:util';
import fc from 'fast-check';
import { IN_TIME } from './mitigation.ts';
import { cured, futile, healed, playCured, playHealed, playTempted, tempted } from './stories.ts';

const { values } = parseArgs({
  options: {
    ticks: { type: 'string', default: '2000000' },
    seed: { type: 'string', default: String(Date.now() % 2 ** 31) },
    'no-shrink': { type: 'boolean', default: false },
  },
});
const wanted = Number(values.ticks);
const RUNS = 25;
const TOLD_EVERY = 100_000;

const count = { ticks: 0, failures: 0 };
const outcomes: string[] = [];
/** The variants that fast-check plays to shrink a failure are no fair sample of faults. */
let isShrinking = false;

const claim = <Story>(
  stories: fc.Arbitrary<Story>,
  play: (story: Story) => Promise<Awaited<ReturnType<typeof playHealed>>>,
) =>
  fc.asyncProperty(stories, async (story) => {
    const { played, flaws } = await play(story);
    if (!isShrinking) {
      count.ticks += played.reports.length;
      outcomes.push(...played.mitigation.outcomes);
    }
    isShrinking ||= flaws.length > 0;
    if (flaws.length > 0) throw new Error(flaws.join('\n'));
  });
const claims = [
  claim(healed, playHealed),
  claim(futile, playTempted),
  claim(tempted, playTempted),
  claim(cured, playCured),
];

for (let seed = Number(values.seed); count.ticks < wanted; seed += 1) {
  const before = count.ticks;
  for (const each of claims) {
    isShrinking = false;
    const details = await fc.check(each as fc.IAsyncProperty<unknown>, {
      seed,
      numRuns: RUNS,
      endOnFailure: values['no-shrink'],
    });
    if (!details.failed) continue;
    count.failures += 1;
    console.log(`seed ${seed}: ${fc.defaultReportMessage(details)}`);
    console.log(`${String(details.errorInstance)}\n`);
  }
  if (Math.floor(before / TOLD_EVERY) < Math.floor(count.ticks / TOLD_EVERY)) {
    console.log(`${count.ticks} ticks, ${count.failures} failures, up to seed ${seed}`);
  }
}
console.log(`${count.ticks} ticks, ${count.failures} failures`);
const byOutcome = [...Map.groupBy(outcomes, (each) => each)];
console.log(`${outcomes.length} actionable faults:`);
for (const [outcome, { length }] of byOutcome.toSorted(([, a], [, b]) => b.length - a.length)) {
  const words = outcome === IN_TIME ? 'mitigated within tolerance + 6 s' : `later: ${outcome}`;
  console.log(`${((100 * length) / outcomes.length).toFixed(1).padStart(6)} %  ${words}`);
}
process.exitCode = count.failures === 0 ? 0 : 1;
