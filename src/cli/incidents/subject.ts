/** Classifies the argument of `report` and `replay`: an incident from the history, or a recording file. */

export const TIME = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/;

export const isFileArgument = (subject: string | undefined): boolean =>
  subject !== undefined && subject !== 'latest' && !TIME.test(subject);
