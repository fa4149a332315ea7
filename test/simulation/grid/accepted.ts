/** Reads accepted.yml, and compares it with what the grid has found. */
import * as v from 'valibot';
import { parse, parseDocument } from 'yaml';
import { breaksGuarantee, isException } from '../search/classes.ts';
import { namesMatching, patternsOf } from './patterns.ts';
import type { Row } from './play.ts';

export const ACCEPTED_FILE = 'test/simulation/grid/accepted.yml';

const Text = v.pipe(v.string(), v.nonEmpty());
const File = v.record(v.string(), v.strictObject({ finding: Text, reason: Text, stories: Text }));

export interface AcceptedClass {
  readonly name: string;
  readonly finding: string;
  readonly stories: ReadonlySet<string>;
}

/** @throws Error that names what is wrong in the file */
export const parseAccepted = (text: string): readonly AcceptedClass[] => {
  const parsed = v.safeParse(File, parse(text) ?? {});
  if (!parsed.success) throw new Error(`Each class needs finding, reason and stories.\n${v.summarize(parsed.issues)}`);
  return Object.entries(parsed.output).map(([name, { finding, stories }]) => ({
    name,
    finding,
    stories: new Set(stories.trim().split('\n').flatMap(namesMatching)),
  }));
};

export interface Mismatch {
  /** The class of the finding, or the accepted class that lists the story in vain. */
  readonly name: string;
  readonly story: string;
}

export interface Mismatches {
  readonly unlisted: readonly (Mismatch & { readonly detail: string })[];
  /** The listed stories that no longer have their finding. */
  readonly outdated: readonly Mismatch[];
}

export const mismatchesOf = (rows: readonly Row[], accepted: readonly AcceptedClass[]): Mismatches => ({
  unlisted: rows.flatMap(({ name: story, findings }) =>
    findings
      .filter(breaksGuarantee)
      .filter(({ name }) => !accepted.some(({ finding, stories }) => finding === name && stories.has(story)))
      .map(({ name, detail }) => ({ name, story, detail })),
  ),
  // A story that has thrown shows nothing about its finding.
  outdated: rows.flatMap(({ name: story, findings }) =>
    accepted
      .filter(({ stories }) => stories.has(story))
      .filter(({ finding }) => !findings.some((each) => each.name === finding || isException(each)))
      .map(({ name }) => ({ name, story })),
  ),
});

/** The file without these stories, and without the classes that have no other. */
export const pruned = (text: string, outdated: readonly Mismatch[]): string => {
  const document = parseDocument(text);
  for (const { name, stories } of parseAccepted(text)) {
    const left = [...stories].filter((story) => !outdated.some((each) => each.name === name && each.story === story));
    if (left.length === 0) document.delete(name);
    else if (left.length < stories.size) document.setIn([name, 'stories'], `${patternsOf(left).join('\n')}\n`);
  }
  return document.toString({ lineWidth: 120 });
};
