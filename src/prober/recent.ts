/**
 * Remembers the results for the latest distinct inputs. Nearly always all members of a cluster send the same member
 * list, so the work on a list is done once, and its result is shared.
 */
export const rememberRecent = <Input, Result>(
  count: number,
  isSame: (one: Input, other: Input) => boolean,
  compute: (input: Input) => Result,
): ((input: Input) => Result) => {
  // The latest entry is first.
  let recent: readonly { readonly input: Input; readonly result: Result }[] = [];
  return (input) => {
    const entry = recent.find((each) => isSame(each.input, input)) ?? { input, result: compute(input) };
    if (entry !== recent[0]) recent = [entry, ...recent.filter((each) => each !== entry)].slice(0, count);
    return entry.result;
  };
};

/** Computes a result once for each object, and keeps it for as long as the object lives. */
export const oncePerObject = <Input extends object, Result extends object>(
  compute: (input: Input) => Result,
): ((input: Input) => Result) => {
  const results = new WeakMap<Input, Result>();
  return (input) => {
    const result = results.get(input) ?? compute(input);
    results.set(input, result);
    return result;
  };
};
