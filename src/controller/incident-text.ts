import * as v from 'valibot';
import { ActionEntry } from '../core/model/stored/action-log.ts';
import { Incident } from '../core/model/stored/history.ts';
import { parseJson } from '../text/parse-json.ts';
import { migrateIncident } from './migrate.ts';

/** Parses an incident in the format that both stores use. Returns an empty list if the text is invalid. */
export const incidentIn = (text: string): readonly Incident[] => {
  const parsed = v.safeParse(Incident, migrateIncident(parseJson(text)));
  return parsed.success ? [parsed.output] : [];
};

/** The same for an entry of the action log. */
export const actionEntryIn = (text: string): readonly ActionEntry[] => {
  const parsed = v.safeParse(ActionEntry, parseJson(text));
  return parsed.success ? [parsed.output] : [];
};
