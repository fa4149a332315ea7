/** The dashboard's graphs of the load balancer, for each kind of routing. */
import { createRequire } from 'node:module';
import { expect, it } from 'vitest';

const dashboardOf = createRequire(import.meta.url)('../../../infra/stack/dashboard.cjs') as (context: object) => object;

const searchesFor = (routing: object | undefined): readonly string[] => {
  const resources = dashboardOf({ fleets: [{ name: 'api', routing }], alarmIdsOf: () => [], stack: 'quorate-test' });
  return (
    JSON.stringify(resources)
      .replaceAll('\\', '')
      .match(/(?<=SEARCH\(')[^']+/g) ?? []
  );
};

const ARN = 'arn:aws:elasticloadbalancing:eu-west-1:123456789012';

it.each([
  ['a listener', { kind: 'application', arn: `${ARN}:listener/app/shop/1a/2b` }, ' LoadBalancer="app/shop/1a"'],
  ['a rule', { kind: 'application', arn: `${ARN}:listener-rule/app/shop/1a/2b/3c` }, ' LoadBalancer="app/shop/1a"'],
  ['no routing', undefined, ''],
])('plots the requests and errors of a fleet with %s', (_, routing, filter) => {
  expect(searchesFor(routing)).toEqual(
    ['RequestCount', 'HTTPCode_Target_5XX_Count', 'HTTPCode_ELB_5XX_Count'].map(
      (name) => `{AWS/ApplicationELB,LoadBalancer} MetricName="${name}"${filter}`,
    ),
  );
});

it.each(['network', 'classic'])('has no such graphs for a %s load balancer', (kind) => {
  expect(searchesFor({ kind })).toEqual([]);
});
