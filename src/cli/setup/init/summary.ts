/** Shows what `init` has found as one numbered summary, which the user accepts or edits. */
import { labelled } from '../../shared/layout.ts';
import { WrongUsage } from '../../shared/options.ts';
import { type Dialogue, NONE } from './dialogue.ts';

interface Item {
  readonly label: string;
  readonly question: string;
  readonly value: string;
}

interface Draft<T> {
  readonly result: T;
  readonly items: readonly Item[];
  readonly notes: readonly string[];
  /** The answers to the questions that were asked, by question. */
  readonly answers: ReadonlyMap<string, string>;
}

type Collect<T> = (dialogue: Dialogue) => Promise<T>;

/** Runs `collect` once. A question that an earlier draft has asked is not asked again. */
const draftOf = async <T>(
  dialogue: Dialogue,
  collect: Collect<T>,
  edits: ReadonlyMap<string, string>,
  earlier: ReadonlyMap<string, string>,
): Promise<Draft<T>> => {
  const items: Item[] = [];
  const notes: string[] = [];
  const answers = new Map<string, string>();
  const ask: Dialogue['ask'] = async (given, question, proposal, label) => {
    if (label === undefined) {
      const answer = earlier.get(question) ?? (await dialogue.ask(given, question, proposal));
      answers.set(question, answer);
      return answer;
    }
    const value = edits.get(label) ?? given ?? proposal;
    items.push({ label, question, value });
    return value;
  };
  return { result: await collect({ ...dialogue, ask, notes }), items, notes, answers };
};

const summaryLines = (items: readonly Item[]): readonly string[] => {
  const width = Math.max(...items.map(({ label }) => label.length)) + 6;
  return items.flatMap(({ label, value }, index) =>
    labelled(`${`${index + 1}`.padStart(2)}  ${label}`, value || NONE, width),
  );
};

/**
 * Lets `collect` ask only for what has not been found, and then shows the rest. After an edit, `collect` runs again,
 * because other proposals may depend on the edited value. It must therefore change nothing.
 * @throws WrongUsage
 */
export const withSummary = async <T>(dialogue: Dialogue, collect: Collect<T>): Promise<T> => {
  if (!dialogue.isInteractive) return await collect(dialogue);
  const { ask, terminal, notes } = dialogue;
  let edits: ReadonlyMap<string, string> = new Map();
  let draft = await draftOf(dialogue, collect, edits, new Map());
  while (draft.items.length > 0) {
    for (const line of ['', 'Found:', ...summaryLines(draft.items)]) terminal.error(line);
    const choice = await ask(undefined, 'Press Enter to accept, or type a number to change that line', '');
    if (/^(y|yes)?$/i.test(choice)) break;
    try {
      const item = draft.items[Number(choice) - 1];
      if (item === undefined) throw new WrongUsage(`found ${choice}; allowed: 1 to ${draft.items.length}, or Enter`);
      const edited = new Map([...edits, [item.label, await ask(undefined, item.question, item.value)]]);
      draft = await draftOf(dialogue, collect, edited, draft.answers);
      edits = edited;
    } catch (error) {
      if (!(error instanceof WrongUsage)) throw error;
      terminal.error(error.message);
    }
  }
  notes.push(...draft.notes);
  return draft.result;
};
