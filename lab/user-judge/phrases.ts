/** What a reader understands from a message or a status. A new wording may be added here; a weaker statement may not. */

export const SAYS_REQUESTS_FAIL =
  /(?<!\b(?:no|if|unless) )\brequests\b[^.;:]{0,60}\b(fail|failing|failed|hang)\b|\baffect(s|ing) requests\b/i;
export const SAYS_NOTHING_TO_DO = /\bnothing to do\b/i;
/** The `now` line of a status. Waiting for a replacement, a tolerance or a safety rule is not acting. */
export const SAYS_ACTING = /\bnow (?:(?! you ).)*?\b(evicting|failover in progress|replacing \S+ gracefully)/;

export const SAYS_LOSS =
  /\bsessions were (probably )?lost\b|\bsession loss is unknown\b|\bhow many lost their session\b/i;
/** A page that announces the loss of an action under way has paged it. A warning of what may happen has not. */
export const ANNOUNCES_LOSS = /\bexpected loss: (about|up to|every|the sessions)\b/i;
export const DENIES_LOSS = /\bno session loss\b|\bexpected (session )?loss: (none|no session)\b/i;

/** Subjects that justify a further page, each once in an outage. */
export const WORSE_NEWS: readonly RegExp[] = [
  SAYS_LOSS,
  /\bwithout a verified copy\b/,
  /\bquorum lost\b|\bsplit-brain\b/,
  /\b(failover|rebuild) failed\b/,
];
