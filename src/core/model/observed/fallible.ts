/** A value, or the reason why it could not be read. An error is never represented as an empty list. */
export type Fallible<T> =
  | { readonly ok: true; readonly value: T }
  | {
      readonly ok: false;
      readonly error: string;
      /** The call succeeded, but the resource does not exist. */
      readonly isGone?: true;
    };

/** The answer to a question that depends on an optional read. `unread` is no evidence for either of the others. */
export type ReadResult = 'yes' | 'no' | 'unread';
