/** Parsers for the numeric options of the test commands. */
import { InvalidArgumentError } from 'commander';

export const numberThat =
  (isAllowed: (value: number) => boolean, allowed: string) =>
  (text: string): number => {
    if (text.trim() === '' || !isAllowed(Number(text))) throw new InvalidArgumentError(`Give ${allowed}.`);
    return Number(text);
  };

export const wholeFrom = (min: number): ((text: string) => number) =>
  numberThat((value) => Number.isSafeInteger(value) && value >= min, `a whole number from ${min}`);
