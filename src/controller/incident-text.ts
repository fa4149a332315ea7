import * as v from 'valibot';
import { Incident } from '../core/model/stored/history.ts';
import { parseJson } from '../text/parse-json.ts';

/** Parses an incident in the format that both stores use. Returns an empty list if the text is invalid. */
export const incidentIn = (text: string): readonly Incident[] => {
  const parsed = v.safeParse(Incident, parseJson(text));
  return parsed.success ? [parsed.output] : [];
};
