/** Prints a progress line every ten seconds, in a format that suits both a terminal and a log. */
import type { Reporter, TestModule, TestSpecification } from 'vitest/node';

const EVERY_MS = 10_000;

export default class Progress implements Reporter {
  readonly #running = new Set<string>();
  #ended = 0;
  #timer: NodeJS.Timeout | undefined;
  readonly #write: (line: string) => void;

  constructor({ write = console.log }: { readonly write?: (line: string) => void } = {}) {
    this.#write = write;
  }

  onTestRunStart(files: ReadonlyArray<TestSpecification>): void {
    this.#running.clear();
    this.#ended = 0;
    const startedAtMs = performance.now();
    this.#timer = setInterval(() => {
      const seconds = Math.round((performance.now() - startedAtMs) / 1_000);
      const [longest] = this.#running;
      const running = longest === undefined ? '' : `, running ${longest}`;
      this.#write(`  ${seconds} s: ${this.#ended} of ${files.length} files done${running}`);
    }, EVERY_MS).unref();
  }

  onTestModuleQueued({ relativeModuleId }: TestModule): void {
    this.#running.add(relativeModuleId);
  }

  onTestModuleEnd({ relativeModuleId }: TestModule): void {
    this.#running.delete(relativeModuleId);
    this.#ended += 1;
  }

  onTestRunEnd(): void {
    clearInterval(this.#timer);
  }
}
