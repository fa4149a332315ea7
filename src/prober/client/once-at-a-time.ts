/** A request that is not sent again while it is pending: later callers wait for the same response. */
export interface SingleRequest<T> {
  readonly ask: () => Promise<T>;
  /** How long the request has been pending, or 0 if none is. */
  readonly openMs: () => number;
}

export const onceAtATime = <T>(ask: () => Promise<T>): SingleRequest<T> => {
  let open: { readonly answer: Promise<T>; readonly sinceMs: number } | null = null;
  return {
    ask: async () => {
      open ??= { answer: ask().finally(() => (open = null)), sinceMs: performance.now() };
      return await open.answer;
    },
    openMs: () => (open === null ? 0 : performance.now() - open.sinceMs),
  };
};
