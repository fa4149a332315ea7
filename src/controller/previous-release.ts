/**
 * What this version writes only because the previous release (0.8.0) needs it: both run during a deploy, and users roll
 * back. This version also accepts every plain form, so the next release can delete what is here.
 */

/** The previous CLI refuses a report of commands that lacks `inFlight`. It reads the evictions from `evictions`. */
export const commandsReportForPrevious = <Report extends object>(report: Report): Report => ({
  ...report,
  inFlight: null,
});
