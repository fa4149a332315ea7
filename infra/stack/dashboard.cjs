/** The CloudWatch dashboard, with each fleet's alarms, graphs and logs. */
/** @import { Fleet, StackContext, TemplateResources, TemplateString } from './types.d.ts' */

/** The number of columns in CloudWatch's grid. */
const WIDTH = 24;

/** @type {(fleet: string, name: string, options?: object) => unknown[]} */
const metric = (fleet, name, options = {}) => ['Quorate', name, 'Fleet', fleet, options];

/**
 * Plots missing data points as zero.
 * @type {(fleet: string, name: string, id: string, options?: object) => unknown[][]}
 */
const orZero = (fleet, name, id, options = {}) => [
  metric(fleet, name, { id, visible: false, ...options }),
  [{ expression: `FILL(${id}, 0)`, label: name, id: `${id}0` }],
];

/** @type {(title: string, metrics: unknown[][], more?: object) => object} */
const graph = (title, metrics, more = {}) => ({
  type: 'metric',
  width: WIDTH / 4,
  height: 6,
  properties: {
    title,
    metrics,
    region: '$REGION',
    period: 60,
    stat: 'Maximum',
    yAxis: { left: { min: 0 } },
    ...more,
  },
});

/**
 * Graphs the Application Load Balancer's own metrics, which go on while Quorate is down. Only `routing` names the load
 * balancer when the stack is deployed. Without it, the graphs have a line for each one in the region.
 * @type {(routing: Fleet['routing']) => object[]}
 */
const balancerGraphs = (routing) => {
  if (routing?.kind === 'network' || routing?.kind === 'classic') return [];
  const arn = routing?.kind === 'application' ? routing.arn : '';
  const [, balancer] = /:listener(?:-rule)?\/(app\/[^/]+\/[^/]+)/.exec(arn) ?? [];
  const filter = balancer === undefined ? '' : ` LoadBalancer="${balancer}"`;
  const scope = balancer === undefined ? 'every Application Load Balancer' : 'the load balancer';
  /** @type {(name: string, id: string) => unknown[]} */
  const search = (name, id) => [
    {
      expression: `SEARCH('{AWS/ApplicationELB,LoadBalancer} MetricName="${name}"${filter}', 'Sum', 60)`,
      label: name,
      id,
    },
  ];
  return [
    graph(`Requests of ${scope}`, [search('RequestCount', 'requests')], { stat: 'Sum' }),
    graph(
      `5xx responses of ${scope}`,
      [search('HTTPCode_Target_5XX_Count', 'targets'), search('HTTPCode_ELB_5XX_Count', 'balancer')],
      { stat: 'Sum' },
    ),
  ].map((each) => ({ ...each, width: WIDTH / 2 }));
};

/** @type {(fleet: Fleet, sources: { alarms: readonly string[]; logGroup: string }) => object[]} */
const widgetsOf = ({ name, routing }, { alarms, logGroup }) => [
  { type: 'text', width: WIDTH, height: 1, properties: { markdown: `## ${name}` } },
  { type: 'alarm', width: WIDTH, height: 2, properties: { title: 'Alarms', alarms } },
  ...balancerGraphs(routing),
  // The maximum would hide an outage that is shorter than a minute.
  graph('Members', [
    metric(name, 'WorkingNodes', { stat: 'Minimum', label: 'healthy, minimum' }),
    metric(name, 'CoreSize', { stat: 'Minimum', label: 'in the cluster, minimum' }),
    ...orZero(name, 'SuspectNodes', 'suspects'),
  ]),
  graph('Conditions', [
    metric(name, 'Heartbeat'),
    ...orZero(name, 'NotQuorate', 'not'),
    ...orZero(name, 'QuorumAtRisk', 'risk'),
    ...orZero(name, 'UsersFailing', 'users'),
    metric(name, 'LostPartitions', { yAxis: 'right' }),
  ]),
  graph(
    'Acts and holds',
    [...orZero(name, 'ActsStarted', 'acts', { stat: 'Sum' }), ...orZero(name, 'Holds', 'holds', { stat: 'Sum' })],
    { view: 'timeSeries', stat: 'Sum' },
  ),
  graph('Ticks, ms', [
    metric(name, 'TickMs', { stat: 'p50', label: 'took, median' }),
    metric(name, 'TickMs', { stat: 'p99', label: 'took, p99' }),
    metric(name, 'TickDelayMs', { label: 'due until seen, longest' }),
  ]),
  {
    type: 'log',
    width: WIDTH,
    height: 6,
    properties: {
      title: 'What it saw and did',
      region: '$REGION',
      view: 'table',
      query: [
        `SOURCE '${logGroup}'`,
        'fields @timestamp, cluster, plan, message',
        `filter fleet = '${name}' and (plan != 'watch' or cluster != 'Quorate')`,
        'sort @timestamp desc',
        'limit 100',
      ].join(' | '),
    },
  },
];

/**
 * `alarmIdsOf` returns the logical ids of a fleet's alarms.
 * @type {(context: StackContext & { alarmIdsOf: (fleetName: string) => string[] }) => TemplateResources}
 */
module.exports = ({ fleets, alarmIdsOf, stack }) => {
  const alarmIds = fleets.flatMap(({ name }) => alarmIdsOf(name));
  const widgets = fleets.flatMap((fleet) =>
    widgetsOf(fleet, {
      alarms: alarmIdsOf(fleet.name).map((id) => `$${id}`),
      logGroup: `/aws/lambda/${stack}-schedule`,
    }),
  );
  const text = JSON.stringify({ widgets });
  // CloudFormation fills in the region and the alarm ARNs; the pieces between them are plain text.
  const substitutions = new Map([
    /** @type {[string, TemplateString]} */ (['$REGION', { Ref: 'AWS::Region' }]),
    ...alarmIds.map((id) => /** @type {const} */ ([`$${id}`, { 'Fn::GetAtt': [id, 'Arn'] }])),
  ]);
  const pieces = text.split(/(\$[A-Z]\w*)/).map((piece) => substitutions.get(piece) ?? piece);
  return {
    Dashboard: {
      Type: 'AWS::CloudWatch::Dashboard',
      Properties: { DashboardName: stack, DashboardBody: { 'Fn::Join': ['', pieces] } },
    },
  };
};
