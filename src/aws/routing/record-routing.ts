/**
 * Reads and changes which of two weighted Route 53 records has all the weight and so receives a fleet's traffic.
 * Experimental: tested against the wire protocol, never with a real hosted zone.
 *
 * Both records are changed in one batch. Clients cache the old answer for the record's TTL, so the old group must drain
 * for longer than that (config/routing-problems.ts).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ResourceRecordSet, Route53Client } from '@aws-sdk/client-route-53';
import type { Routing } from '../../core/model/observed/failover.ts';
import type { GroupColor } from '../../core/model/observed/identity.ts';
import { UnusableResponse } from '../inventory/group.ts';
import { afterReading, done, mutate, type Result } from '../sdk/action-result.ts';
import { call } from '../sdk/call.ts';
import type { AwsClients } from '../sdk/clients.ts';
import { RETRIED_ATTEMPTS } from '../sdk/connections.ts';
import type { RoutedBy } from './routing.ts';

/** Loaded on demand, so that fleets without Route 53 routing never load the SDK client. */
const loadRoute53 = async () => await import('./route-53.ts');

type WeightedRecords = Readonly<Record<GroupColor, ResourceRecordSet>>;

/**
 * The largest page of records that Route 53 returns. One page is enough, because no fleet has that many weighted
 * records for one name.
 */
const RECORDS_MAX = 300;
const POLL_INTERVAL_MS = 1_000;

/** @throws CallFailed, UnusableResponse */
export const readRecordRouting = async (parts: RoutedBy<'record'>, signal: AbortSignal): Promise<Routing> => ({
  side: sideOf(await readRecords(parts, signal)),
  preview: null,
});

/**
 * Gives one group all the weight in a single change, then waits until all name servers are in sync or the deadline
 * passes.
 */
export const switchRecords = async (
  parts: RoutedBy<'record'>,
  side: GroupColor,
  abortSignal: AbortSignal,
): Promise<Result> =>
  await afterReading(readRecords(parts, abortSignal), async (records) => {
    if (sideOf(records) === side) return done(`users go to the ${side} side already`);
    const { clients, routing } = parts;
    const { ChangeResourceRecordSetsCommand } = await loadRoute53();
    const command = new ChangeResourceRecordSetsCommand({
      HostedZoneId: routing.zone,
      ChangeBatch: {
        Changes: (['blue', 'green'] as const).map((each) => ({
          Action: 'UPSERT' as const,
          ResourceRecordSet: { ...records[each], Weight: each === side ? 1 : 0 },
        })),
      },
    });
    return await mutate('route53:ChangeResourceRecordSets', abortSignal, async () => {
      const { ChangeInfo } = await (await clientOf(clients, 1)).send(command, { abortSignal });
      const isKnown = await isInSync(clients, ChangeInfo?.Id ?? '', abortSignal);
      const where = isKnown ? 'all name servers say so' : 'not all name servers say so yet';
      return done(`users go to the ${side} side: ${where}`);
    });
  });

const clientOf = async ({ options }: Pick<AwsClients, 'options'>, maxAttempts: number): Promise<Route53Client> => {
  const { Route53Client } = await loadRoute53();
  return new Route53Client(options(maxAttempts));
};

/**
 * Waits until Route 53 reports the change as `INSYNC`. Any error returns `false` instead of throwing, because the
 * change itself has already succeeded.
 */
const isInSync = async (clients: Pick<AwsClients, 'options'>, Id: string, signal: AbortSignal): Promise<boolean> => {
  try {
    const { GetChangeCommand } = await loadRoute53();
    const client = await clientOf(clients, RETRIED_ATTEMPTS);
    for (;;) {
      const response = client.send(new GetChangeCommand({ Id }), { abortSignal: signal });
      const { ChangeInfo } = await call('route53:GetChange', response);
      if (ChangeInfo?.Status === 'INSYNC') return true;
      await sleep(POLL_INTERVAL_MS, undefined, { signal });
    }
  } catch {
    return false;
  }
};

const sideOf = ({ blue, green }: WeightedRecords): GroupColor | null => {
  const isBlue = (blue.Weight ?? 0) > 0;
  const isGreen = (green.Weight ?? 0) > 0;
  return isBlue === isGreen ? null : isBlue ? 'blue' : 'green';
};

const readRecords = async (
  { fleet, clients, routing }: RoutedBy<'record'>,
  abortSignal: AbortSignal,
): Promise<WeightedRecords> => {
  const { zone, name, type } = routing;
  const { ListResourceRecordSetsCommand } = await loadRoute53();
  const client = await clientOf(clients, RETRIED_ATTEMPTS);
  const command = new ListResourceRecordSetsCommand({
    HostedZoneId: zone,
    StartRecordName: name,
    StartRecordType: type,
    MaxItems: RECORDS_MAX,
  });
  const { ResourceRecordSets = [] } = await call(
    'route53:ListResourceRecordSets',
    client.send(command, { abortSignal }),
  );
  // Filter by name and type, because Route 53 starts the listing at the requested name and continues with the names
  // after it.
  const all = ResourceRecordSets.filter((each) => each.Name === `${name}.` && each.Type === type);
  const blue = all.find(({ SetIdentifier }) => SetIdentifier === 'blue');
  const green = all.find(({ SetIdentifier }) => SetIdentifier === 'green');
  const problem =
    blue === undefined || green === undefined || all.length > 2
      ? 'is not the name of two records, with the set identifiers blue and green'
      : problemOf([blue, green]);
  if (problem !== null || blue === undefined || green === undefined) {
    throw new UnusableResponse(`${name} ${problem} (\`routing\` of fleet "${fleet.name}")`);
  }
  return { blue, green };
};

/** Finds settings that would route traffic differently from the weights. */
const problemOf = (records: readonly ResourceRecordSet[]): string | null => {
  if (records.some(({ Weight }) => Weight === undefined)) return 'has records without a weight';
  const isChecked = records.some(
    ({ HealthCheckId, AliasTarget }) => HealthCheckId !== undefined || AliasTarget?.EvaluateTargetHealth === true,
  );
  return isChecked
    ? 'has a record with a health check, by which Route 53 would send users back by itself: take it off'
    : null;
};
