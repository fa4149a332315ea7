/**
 * The evidence as a file that can be shared. It is a recording, which `quorate report` reads, with additional lines of
 * the type `sandbox`, which readers of recordings ignore. It is not compressed, so that its sender can check it.
 */
import { textOf } from '../../src/incidents/recording/format.ts';
import { headerOf } from '../../src/incidents/recording/recorder.ts';
import { parseJson } from '../../src/text/parse-json.ts';
import { printableJson } from '../../src/text/printable.ts';
import type { Evidence } from './evidence.ts';
import { createJsonRedactor } from './redact.ts';

export const evidenceText = (fleet: string, { excerpts, recording }: Omit<Evidence, 'peakMb'>): string => {
  const redactJson = createJsonRedactor();
  const own = excerpts.flatMap(({ source, lines }) =>
    (lines.length === 0 ? ['none'] : lines).map((text) => ({ type: 'sandbox', source, text })),
  );
  const lines = [...own, ...recording.map((line) => parseJson(line) ?? line)];
  return textOf(headerOf(fleet)) + lines.map((line) => `${printableJson(redactJson(line), 0)}\n`).join('');
};
