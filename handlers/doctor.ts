/**
 * Checks whether every emergency path would work: on request for one fleet, and once a day for all. The daily run also
 * audits the fleets, because only this role may reach hosts in shadow mode. Runs outside the VPC.
 */
import * as v from 'valibot';
import { answerDoctor, runDaily } from '../src/doctor/runs.ts';
import { createFunctionLog } from '../src/system/log.ts';
import { auditFleets } from '../src/wiring/audits.ts';
import { composeDoctors } from '../src/wiring/doctor.ts';
import { unparsed, withMiddleware } from '../src/wiring/middleware.ts';

/** The event of `awakeOf` in infra/stack/fleets.cjs. */
const Daily = v.object({ awake: v.string() });

/** The scheduler may request only the daily run, which creates no listener rule. */
const isCheck = (event: unknown): boolean => v.is(Daily, event);

const doctors = composeDoctors();

export const handler = withMiddleware(
  { read: unparsed, log: createFunctionLog(), told: 'doctor has run', isCheck },
  async (event) =>
    isCheck(event) ? [...(await runDaily(doctors)), ...(await auditFleets())] : await answerDoctor(event, doctors),
);
