/** Wires up the fleet audit, which the doctor function runs once a day. */
import { createClients } from '../aws/sdk/clients.ts';
import { createDynamoStore } from '../aws/store/dynamo-store.ts';
import { createReporter } from '../aws/telemetry/reporter.ts';
import { bundledFleets } from '../config/bundled-fleets.ts';
import { readSettings } from '../config/settings.ts';
import { QuorateError } from '../controller/errors.ts';
import { auditDaily } from '../doctor/audit/daily.ts';
import { systemClock } from '../system/clock.ts';
import { createFunctionLog } from '../system/log.ts';

/** Audits the fleets in parallel, because each takes up to a minute. @returns each fleet's outcome */
export const auditFleets = async (): Promise<readonly string[]> => {
  const clients = createClients();
  const settings = readSettings();
  const log = createFunctionLog();
  const store = createDynamoStore({ table: settings.table, clients });
  const stage = settings.documents.replace(/^quorate-/, '');
  const audits = bundledFleets.map(async (fleet) => {
    const { advise } = createReporter({ fleet, settings, clients, clock: systemClock, log });
    const sources = { fleet, clients, store, stage, nowMs: systemClock.nowMs() };
    try {
      return await auditDaily(sources, systemClock, async (advice) => await advise?.(advice));
    } catch (error) {
      // No retry is needed, because the audit runs again tomorrow.
      if (error instanceof QuorateError) return `${fleet.name}: ${error.message}`;
      throw error;
    }
  });
  return await Promise.all(audits);
};
