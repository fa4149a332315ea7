/** A vitest setup file. It rewrites the source while Node loads it, and reports the operands that each test depends on. */
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, inject } from 'vitest';
import type { Operand } from './operands.ts';
import { createWatch, WATCH, withDropped, withWatched } from './rewrite.ts';

export interface Planting {
  readonly action: 'watch' | 'drop';
  readonly operands: readonly Operand[];
}

declare module 'vitest' {
  interface ProvidedContext {
    readonly planting: Planting;
  }
  interface TaskMeta {
    /** The operands that decided a result in this test. For a file: outside its tests, as in `beforeAll`. */
    decisive?: readonly string[];
  }
}

declare global {
  var decisiveOperands: Set<string> | undefined;
}

const install = ({ action, operands }: Planting): Set<string> => {
  const found = new Set<string>();
  Object.assign(globalThis, { [WATCH]: createWatch(found) });
  const byUrl = Map.groupBy(operands, ({ file }) => pathToFileURL(join(import.meta.dirname, '../..', file)).href);
  const rewrite = action === 'watch' ? withWatched : withDropped;
  registerHooks({
    load: (url, context, next) => {
      const loaded = next(url, context);
      const own = byUrl.get(url);
      if (own === undefined) return loaded;
      const { source } = loaded;
      return {
        ...loaded,
        source: rewrite(typeof source === 'string' ? source : new TextDecoder().decode(source), own),
      };
    },
  });
  return found;
};

// A worker runs this file before each test file, but loads the source only once.
globalThis.decisiveOperands ??= install(inject('planting'));
const decisive = globalThis.decisiveOperands;

const takeDecisive = (): readonly string[] => {
  const ids = [...decisive];
  decisive.clear();
  return ids;
};

beforeEach(({ task: { file } }) => {
  file.meta.decisive = [...new Set([...(file.meta.decisive ?? []), ...takeDecisive()])];
});

afterEach(({ task }) => {
  task.meta.decisive = takeDecisive();
});
