/** Global setup: creates a folder that all tests of a project share, and deletes it after the last test. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';

declare module 'vitest' {
  interface ProvidedContext {
    readonly scratch: string;
  }
}

/** @returns the teardown function */
export const setup = (project: TestProject): (() => void) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-units-'));
  project.provide('scratch', folder);
  return () => rmSync(folder, { recursive: true });
};
