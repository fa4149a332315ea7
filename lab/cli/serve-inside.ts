/**
 * The part of `npm run lab -- cloud` that runs inside the lab's namespaces. It starts a fleet of real members, and
 * serves the region's AWS endpoint on a Unix socket that is reachable from outside the namespaces.
 */

import { UpdateAutoScalingGroupCommand } from '@aws-sdk/client-auto-scaling';
import { PERSON_KEY } from '../aws/gateway/clients.ts';
import { GROUP } from '../aws/world/world.ts';
import { drillLoadOf, startDrill } from '../drill/drill.ts';
import { serveDrill } from '../drill/socket.ts';
import { countUsers } from '../drill/users.ts';
import { startRelay } from '../namespaces/relay.ts';
import { PLAN } from '../run/interfaces.ts';
import { openStage, type Stage, untilFormed } from '../run/stage/stage.ts';
import { takeLock } from '../setup/lock.ts';
import { openNewAccount } from './new-account.ts';
import type { Served } from './serve.ts';

const SIZE = 3;

// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- written by serve.ts, the same program
const served = JSON.parse(process.argv[2] ?? '{}') as Served;
const { logs, socket, drillSocket, endpoint, isUntuned, isUnprepared, requiresBoundary, fleet } = served;
const { app, host = 'unit' } = fleet;

/**
 * Settings for `--untuned`: the JVM has default options, and Auto Scaling acts on a load balancer health check that
 * depends on the whole cluster.
 */
const UNTUNED = { controller: 'aws-only-deep', javaOptions: '' } as const;

/**
 * Settings for `--unprepared`. The deregistration delay is short, because with the AWS default a first rehearsal would
 * wait five minutes for the replacement.
 */
const UNPREPARED = { isUnprepared: true, drainS: 5 } as const;

/** Lets the group scale in at night. It cannot grow, because the lab's members cannot keep backups in another zone. */
const letShrink = async ({ region }: Stage): Promise<void> => {
  const least = { AutoScalingGroupName: GROUP, MinSize: 1, MaxSize: SIZE };
  await region.clients.autoScaling.send(new UpdateAutoScalingGroupCommand(least));
};

/** @returns what to tell about the fleet, before and after the variables */
const openFleet = async (): Promise<readonly [string, string]> => {
  const onBooted = await takeLock('boot');
  console.log(`${SIZE} API servers boot ...`);
  const users = countUsers();
  const stage = await openStage({
    ...fleet,
    size: SIZE,
    line: undefined,
    requiresBoundary,
    logs,
    load: drillLoadOf(app),
    onCalls: users.add,
    ...(isUnprepared && UNPREPARED),
    ...(isUntuned && UNTUNED),
  });
  await untilFormed(stage, SIZE);
  onBooted();
  if (isUntuned) await letShrink(stage);
  await serveDrill(drillSocket, startDrill(stage, users, app));
  const { subnets, securityGroups } = stage.world;
  const network = `subnetA=${subnets.a} subnetB=${subnets.b} securityGroup=${securityGroups.observers}`;
  return [
    `Its Auto Scaling group is ${GROUP}, the members' cluster lab, ${host === 'unit' ? 'their service api-server.service' : `each run by a ${host}`}.`,
    `Then follow docs/getting-started.md, "Rehearse an eviction", in a folder in which Quorate is installed.
For traffic, faults and the inbox, run in this checkout: npm run drill -- --help
${isUnprepared ? '' : `\nFor a fleets file of your own: ${network}\n`}`,
  ];
};

const NEW_ACCOUNT = ['Its account is new and empty.', 'Then run: npm run sandbox -- --address 127.0.0.1\n'] as const;

try {
  if (served.balancer !== undefined) await openNewAccount(served, served.balancer);
  const [contents, next] = served.balancer === undefined ? await openFleet() : NEW_ACCOUNT;
  await startRelay({ path: socket }, { host: PLAN.endpoint, port: PLAN.endpointPort });
  // Version 1 of the AWS CLI reads only the second variable.
  const regions = `AWS_REGION=${PLAN.region} AWS_DEFAULT_REGION=${PLAN.region}`;
  console.log(`
The lab is ready. ${contents}
Logs: ${logs}. To use it, in another terminal:

  export AWS_ENDPOINT_URL=${endpoint} ${regions} AWS_ACCESS_KEY_ID=${PERSON_KEY} AWS_SECRET_ACCESS_KEY=lab

${next}
Ctrl+C ends it, with everything in it.`);
} catch (error) {
  console.error(error);
  process.exit(1);
}
