import * as v from 'valibot';
import { Incident } from '../core/model/stored/history.ts';
import { parseJson } from '../text/parse-json.ts';

/** An incident as both stores keep it; none where the text is anything else. */
export const incidentIn = (text: string): readonly Incident[] => {
  const parsed = v.safeParse(Incident, parseJson(text));
  return parsed.success ? [parsed.output] : [];
};
