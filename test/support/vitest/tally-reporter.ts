import type { SerializedError } from 'vitest';
import type { Reporter, TestCase, TestModule } from 'vitest/node';

/** The placeholder file name for an error that no test file caused. */
const UNKNOWN_FILE = '?';

export default class Tally implements Reporter {
  onTestRunEnd(modules: ReadonlyArray<TestModule>, errors: ReadonlyArray<SerializedError>): void {
    let passed = 0,
      failed = errors.length,
      skipped = 0;
    for (const m of modules) {
      if (!m.ok() && m.errors().length > 0) failed += m.errors().length;
      for (const t of m.children.allTests() as Iterable<TestCase>) {
        const s = t.result().state;
        if (s === 'passed') passed++;
        else if (s === 'failed') {
          failed++;
          process.stdout.write(`\nfailed test: ${m.relativeModuleId} > ${t.fullName}`);
        } else {
          skipped++;
          process.stdout.write(`\nskipped test: ${m.relativeModuleId} > ${t.fullName}`);
        }
      }
    }
    const files = new Set([
      ...modules.filter((m) => !m.ok()).map((m) => m.moduleId),
      ...errors.map(({ VITEST_TEST_PATH: file }) => (typeof file === 'string' ? file : UNKNOWN_FILE)),
    ]);
    // Count at least one failure per failed file, because a suite hook can fail a file without failing any test.
    failed = Math.max(failed, files.size);
    for (const file of files) process.stdout.write(`\nfailed file: ${file}`);
    process.stdout.write(`\n${passed} passed, ${failed} failed${skipped ? `, ${skipped} skipped` : ''}\n`);
  }
}
