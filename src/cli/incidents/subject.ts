/** What the argument of `report` and `replay` names: an incident of the history, or a recording file. */

export const TIME = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/;

export const namesFile = (subject: string | undefined): boolean =>
  subject !== undefined && subject !== 'latest' && !TIME.test(subject);
