/** What a run says before it asks for confirmation. */
import { labelled } from '../../src/cli/shared/layout.ts';
import { shell, shellFlags } from '../../src/core/shell.ts';
import { INSTANCE_TYPE } from './account.ts';
import type { Context, SandboxContext } from './context.ts';
import { DEFAULT_OUT } from './options.ts';
import { VCPUS } from './vcpu-quota.ts';

/** US dollars an hour: the list prices of us-east-1 in October 2026, and for Quorate the estimate of docs/cost.md. */
const HOURLY = {
  instances: 3 * (0.0208 + 0.005 + (8 * 0.08) / 730),
  // The load balancer has a public address in each zone, and uses less than one capacity unit.
  rest: 0.0225 + 0.008 + 3 * 0.005 + 15 / 730,
};

const dollars = (amount: number): string => `$${amount.toFixed(2)}`;

export const removeCommand = ({ account, options }: Context, id: string, region: string = account.region): string => {
  const out = options.out === DEFAULT_OUT ? undefined : options.out;
  return `npm run sandbox -- ${shell`--remove ${id}`} ${shellFlags({ region, profile: options.profile, out })}`;
};

export const accountLine = ({ account }: Context): string =>
  `${account.id}, region ${account.region}${account.hasOtherEndpoint ? ', through an endpoint that is not AWS' : ''}`;

export const planLines = (context: SandboxContext, address: string, zones: readonly string[]): readonly string[] => {
  const { sandbox, options } = context;
  const removal = options.keep === true ? 'Not done, because of --keep.' : 'At the end, after a failure and on Ctrl+C.';
  const rows: readonly (readonly [string, string])[] = [
    ['account', accountLine(context)],
    [
      'creates',
      `Stack ${sandbox.fleetStack}: a VPC, a load balancer that admits only ${address}, a role, and three ${INSTANCE_TYPE} instances in ${zones.join(', ')}.`,
    ],
    ['', `Stack ${sandbox.quorateStack}: Quorate's functions, roles, alarms, table and buckets.`],
    ['', 'If missing, the service-linked roles of Auto Scaling and load balancing, which are free and stay.'],
    ['does', 'Hangs one of these instances twice. It changes nothing else in the account.'],
    [
      'needs',
      `${VCPUS} free vCPUs of EC2 quota, and credentials that last or renew for two hours. A new account may not create load balancers until you open a case with AWS Support.`,
    ],
    ['takes', 'An estimated 35 minutes, and up to 40 more for the removal.'],
    [
      'costs',
      `About ${dollars(HOURLY.instances + HOURLY.rest)} an hour at the prices of us-east-1, so under $1 for the run.`,
    ],
    [
      'removal',
      `${removal} The instances end by themselves within three hours. The rest costs about ${dollars(HOURLY.rest * 24)} a day until you run:`,
    ],
  ];
  return [...rows.flatMap(([label, text]) => labelled(label, text)), `  ${removeCommand(context, sandbox.id)}`];
};
