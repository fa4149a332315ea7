/** Wires the region's services to each other. */

import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { PLAN } from '../run/interfaces.ts';
import { formationHandlers } from './cloudformation/api.ts';
import { createInstall } from './cloudformation/install.ts';
import { createKinds, type KindParts } from './cloudformation/kinds.ts';
import { createStacks, type Stacks } from './cloudformation/stacks.ts';
import { createStores } from './cloudformation/stores.ts';
import { deployTemplate } from './cloudformation/template.ts';
import { authorizeAlarm } from './cloudwatch/alarm-topics.ts';
import { createAlarms } from './cloudwatch/alarms.ts';
import { consoleHandlers } from './ec2/console-api.ts';
import { createSpotInterruption } from './ec2/spot.ts';
import { createKnownIds } from './elb/known-ids.ts';
import type { EmitEvent } from './eventbridge/emit.ts';
import { createEventTargets, type EventTargets } from './eventbridge/event-targets.ts';
import { createOneOffs } from './eventbridge/one-off.ts';
import { createSchedules } from './eventbridge/schedule.ts';
import { createScheduleDefinitions } from './eventbridge/schedule-api.ts';
import { createStateMachines } from './eventbridge/state-machines.ts';
import { createWebhooks } from './eventbridge/webhooks.ts';
import { LAB_KEY, ROLE_KEY_PREFIX, type Send } from './gateway/clients.ts';
import { createDispatch, type Dispatch, type DispatchParts, type Handlers } from './gateway/dispatch.ts';
import { createFaults, type Faults } from './gateway/faults.ts';
import { createJournal, type Journal } from './gateway/journal.ts';
import { createRates } from './gateway/rates.ts';
import { createRawCalls } from './gateway/raw-calls.ts';
import { type Authority, type Caller, createAuthority } from './iam/authority.ts';
import { iamHandlers } from './iam/iam-api.ts';
import { createLookup } from './iam/lookup.ts';
import { createFunctionLogs } from './lambda/function-logs.ts';
import { createInvocations } from './lambda/invocations.ts';
import { createLambda, type Endpoints, type Lambda, lambdaArn } from './lambda/lambda.ts';
import { lambdaHandlers } from './lambda/lambda-api.ts';
import { createAsyncEvents } from './lambda/lambda-events.ts';
import { CONCURRENCY_MAX, quotaHandlers } from './quota-api.ts';
import type { Region, RegionOptions } from './region-types.ts';
import { createSleep, type Sleep } from './sleep.ts';
import { createSsm } from './ssm/ssm.ts';
import { ssmHandlers } from './ssm/ssm-api.ts';
import type { Agent } from './ssm/ssm-document.ts';
import { createScalingParts, createWorldParts, createZoneOfSubnet } from './world-parts.ts';

/**
 * The assumed delays for SSM to deliver a command and to report its result. docs/benchmarks.md states them, because
 * they affect the measurements.
 */
export const SSM_DELAY_MS = { dispatch: 1_500, report: 1_500 };
const SSM_UNKNOWN_MS = 200;
const SCHEDULE_JITTER_MS = 3_000;

export interface Services extends Omit<Region, 'endpoint' | 'stop'> {
  readonly dispatch: Dispatch;
  /** One pass of the Auto Scaling loop. Never throws. */
  tick: () => void;
  stop: () => void;
}

export const createServices = (options: RegionOptions, send: Send, endpoints: () => Endpoints): Services => {
  const front = createFront(options, send, endpoints);
  const { balancerName = PLAN.balancerPublic } = options;
  const { dispatch, journal, faults, lambda, sleep, onFailure } = front;
  const raw = createRawCalls(dispatch.toMoto);
  const webhooks = createWebhooks((act) => authority.serviceRefusal(act));
  const machines = createStateMachines(raw, (act) => authority.serviceRefusal(act));
  const eventTargets = createEventTargets(raw, {
    invoke: (...event) => functions.invocations.byRule(...event),
    post: webhooks.post,
    start: machines.start,
  });
  const { deliver, carry } = eventTargets;
  const withKnownId = createKnownIds(send);
  const world = createWorldParts(options, dispatch, { sleep, withKnownId, carry, onFailure });
  const { instances, targets, ec2Status, capacity, emit, security } = world;
  const { scaling, activities, hooks } = createScalingParts(dispatch, world);
  const lookup = createLookup(dispatch.moto, () => [...scaling.groups.values()]);
  const authority = createAuthority(lookup, options.requiresBoundary);
  front.enforce(authority);
  dispatch.serve(iamHandlers(authority, dispatch.forward, options.requiresBoundary));
  dispatch.serve({ ...machines.handlers, ...webhooks.handlers, ...quotaHandlers(concurrencyOf(options), capacity) });
  const functions = createFunctionParts(options, { ...front, authority, deliver, emit });
  const { schedules, alarms } = functions;
  const ssm = createSsm({ ...options, sleep, settings: ssmSettings(options) });
  let agent: Agent = 'current';
  dispatch.serve(ssmHandlers({ ssm, instances, hypervisor: options.hypervisor, agent: () => agent }));
  dispatch.serve(eventHandlers(dispatch, options.deliversLater ? later(carry, onFailure) : carry));
  const oneOffs = createOneOffs({ clients: dispatch.clients, authority, lookup, onFailure });
  const definitions = createScheduleDefinitions(schedules, oneOffs.handlers);
  for (const { handlers } of [oneOffs, definitions]) dispatch.serve(handlers);
  const stores = createStores({ moto: dispatch.moto, raw, targets: eventTargets, webhooks, machines });
  const zoneOfSubnet = createZoneOfSubnet(dispatch.moto);
  const functionParts = { lambda, authority, zoneOfSubnet, security, clients: dispatch.clients, balancerName };
  const deployParts = { ...functionParts, schedules: definitions, ssm, stores, alarms, moto: dispatch.moto };
  const stacks = serveFormation(options, front, deployParts);
  return {
    dispatch,
    tick: tickOf(scaling, onFailure),
    journal,
    faults,
    instances,
    ec2Status,
    interruptSpot: createSpotInterruption({ ...world, sleep }),
    capacity,
    targets,
    rules: world.balancing.rules,
    usersGo: world.balancing.usersGo,
    setWebAcl: world.balancing.setWebAcl,
    scaling,
    activities,
    ssm,
    lambda,
    schedules,
    oneOffs: oneOffs.due,
    alarms,
    clients: dispatch.clients,
    rights: authority.rights,
    posted: webhooks.posted,
    secrets: webhooks.secrets,
    receivers: webhooks.receivers,
    mails: machines.mails,
    setAgent: (age) => {
      agent = age;
    },
    deployTemplate: async (template, deployOptions) =>
      await deployTemplate(template, deployOptions, deployParts, stacks),
    stop: () => {
      schedules.stop();
      oneOffs.stop();
      hooks.stop();
      ssm.stop();
      sleep.stop();
    },
  };
};

const tickOf = (scaling: Region['scaling'], onFailure: Front['onFailure']) => (): void => {
  try {
    scaling.tick();
  } catch (error) {
    onFailure('Auto Scaling', error);
  }
};

const serveFormation = (options: RegionOptions, { dispatch, lambda, onFailure }: Front, parts: KindParts): Stacks => {
  const { moto } = dispatch;
  const { python, usesNamespaces = true } = options;
  const folder = join(options.logFolder, 'code');
  const install = createInstall({
    moto,
    lambda,
    python,
    folder,
    concurrencyMax: concurrencyOf(options),
  });
  const stacks = createStacks({
    kindsOf: (resolver) => createKinds(resolver, { install, usesNamespaces }, parts),
    onFailure,
  });
  dispatch.serve(formationHandlers(stacks, moto));
  return stacks;
};

const concurrencyOf = ({ concurrencyMax }: RegionOptions): number => concurrencyMax ?? CONCURRENCY_MAX;

interface Front {
  readonly dispatch: Dispatch;
  readonly journal: Journal;
  readonly faults: Faults;
  readonly lambda: Lambda;
  readonly sleep: Sleep;
  readonly random: () => number;
  readonly onFailure: (what: string, error: unknown) => void;
  /** After this call, functions may do only what their roles allow. */
  readonly enforce: (authority: Authority) => void;
}

/** The components that every call passes through. */
const createFront = (options: RegionOptions, send: Send, endpoints: () => Endpoints): Front => {
  const sleep = createSleep();
  const random = options.random ?? Math.random;
  const journal = createJournal(join(options.logFolder, 'calls.jsonl'));
  const faults = createFaults(random);
  const logs = createFunctionLogs();
  const lambda = createLambda({
    endpoints,
    logs,
    logFolder: options.logFolder,
    concurrencyMax: concurrencyOf(options),
  });
  let authority: Authority | null = null;
  const refusalOf: DispatchParts['refusalOf'] = async (call, who) => {
    const caller = lambda.functions.get(who)?.spec ?? sessionOf(who);
    if (!caller) return null;
    if (!authority) throw new Error('the rights of functions are not set');
    return await authority.refusalOf(call, caller, lambdaArn(caller.name));
  };
  const nameOf = createNameOf(lambda);
  const isWithinRate = options.limitsRates === false ? () => true : createRates();
  const dispatch = createDispatch({ send, journal, faults, isWithinRate, nameOf, refusalOf, sleep });
  dispatch.serve({ ...logs.handlers, ...consoleHandlers(options.logFolder) });
  return {
    journal,
    faults,
    lambda,
    sleep,
    random,
    dispatch,
    onFailure: (what, error) => appendFileSync(join(options.logFolder, 'region.log'), `${what}: ${String(error)}\n`),
    enforce: (given) => {
      authority = given;
    },
  };
};

interface FunctionDependencies extends Front {
  readonly authority: Authority;
  readonly deliver: EventTargets['deliver'];
  readonly emit: EmitEvent;
}

/** The services that invoke functions. */
const createFunctionParts = (options: RegionOptions, means: FunctionDependencies) => {
  const { dispatch, lambda, sleep, random, deliver, onFailure } = means;
  const events = createAsyncEvents({ lambda, sleep, deliver, onFailure });
  const invocations = createInvocations({ ...means, events });
  const schedules = createSchedules({
    invoke: invocations.bySchedule,
    random,
    firstTickInMs: options.firstTickInMs ?? null,
    jitterMs: options.scheduleJitterMs ?? SCHEDULE_JITTER_MS,
  });
  const { handlers, ...alarms } = createAlarms({
    ...means,
    invoke: invocations.byAlarm,
    authorize: async (...arns) => await authorizeAlarm(createRawCalls(dispatch.toMoto), ...arns),
  });
  const concurrencyMax = concurrencyOf(options);
  dispatch.serve(lambdaHandlers({ lambda, events, concurrencyMax }));
  dispatch.serve(handlers);
  return { invocations, schedules, alarms };
};

/** Starts a delivery and does not wait for it. */
const later =
  (carry: () => Promise<void>, onFailure: (what: string, error: unknown) => void) => async (): Promise<void> =>
    void carry().catch((error: unknown) => onFailure('deliver events', error));

const eventHandlers = ({ forward }: Dispatch, carry: () => Promise<void>): Handlers => ({
  events: {
    PutEvents: async (call) => {
      const answer = await forward(call);
      await carry();
      return answer;
    },
  },
});

const ssmSettings = ({ ssmDelayMs, ssmUnknownMs }: RegionOptions) => ({
  dispatchMs: ssmDelayMs?.dispatch ?? SSM_DELAY_MS.dispatch,
  reportMs: ssmDelayMs?.report ?? SSM_DELAY_MS.report,
  unknownMs: ssmUnknownMs ?? SSM_UNKNOWN_MS,
});

/** The session of an operator whose access key names a role. */
const sessionOf = (who: string): Caller | null =>
  who.startsWith(ROLE_KEY_PREFIX)
    ? { name: who, role: `arn:aws:iam::${PLAN.account}:role/${who.slice(ROLE_KEY_PREFIX.length)}` }
    : null;

const createNameOf =
  ({ functions }: Lambda) =>
  (accessKeyId: string): string => {
    if (accessKeyId === LAB_KEY) return 'lab';
    const caller = [...functions.values()].find((each) => each.accessKeyId === accessKeyId);
    return caller?.spec.name ?? accessKeyId;
  };
