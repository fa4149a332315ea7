/**
 * What the template takes from the fleets file, by way of dist/fleets.json: so that schedules and rights are those of
 * the fleets in the bundles. CommonJS, because that is what the Serverless Framework loads.
 */
const announcing = require('./webhooks.cjs');
const { fleetAlarms, isFrugal, proberAlarms } = require('./alarms.cjs');
const { aliasArnOf, aliasesOf } = require('./checks-alias.cjs');
const dashboardOf = require('./dashboard.cjs');
const { readBuilt } = require('./preflight.cjs');
const { courierName, couriers, sideResources } = require('./standby.cjs');

/** No tag has this value: parentheses are not allowed in a fleet's name. */
const NO_FLEET = '(no fleet acts)';

/** A letter first, then letters and digits, and different for different fleets. */
const logicalIdOf = (what, name) => `${what}${name.charAt(0).toUpperCase()}${name.slice(1).replaceAll('-', 'Dash')}`;

const arnOf = (id) => ({ 'Fn::GetAtt': [id, 'Arn'] });

const scheduleOf = ({ name, policy }) => ({
  Type: 'AWS::Scheduler::Schedule',
  // `deploy --dry-run` reads the deployed modes from here and from the description (src/deploy/stack-changes.ts).
  // Doctor checks a resource with `fleet` only for that fleet.
  Metadata: { failover: policy.failover, fleet: name },
  Properties: {
    Description: `Quorate watches fleet ${name} (${policy.mode})`,
    ScheduleExpression: 'rate(1 minute)',
    FlexibleTimeWindow: { Mode: 'OFF' },
    State: 'ENABLED',
    Target: {
      Arn: arnOf('ScheduleLambdaFunction'),
      RoleArn: arnOf('SchedulerRole'),
      Input: JSON.stringify({ fleet: name, scheduledAt: '<aws.scheduler.scheduled-time>' }),
      // The scheduler's own habit is 185 tries in 24 hours: a storm of stale ticks after an outage.
      RetryPolicy: { MaximumRetryAttempts: 0, MaximumEventAgeInSeconds: 60 },
      DeadLetterConfig: { Arn: arnOf('DeadLetters') },
    },
  },
});

/**
 * Lambda takes away what a function needs when nobody has called it for weeks, and the first calls after that fail, for 40 to 106 s as
 * people saw (github.com/aws-solutions-library-samples/accelerated-intelligent-document-processing-on-aws, issue 801). These are called
 * in an emergency only.
 */
const awakeOf = (Arn) => ({
  Type: 'AWS::Scheduler::Schedule',
  Properties: {
    Description: 'Keeps a function ready that is seldom called',
    ScheduleExpression: 'rate(1 day)',
    FlexibleTimeWindow: { Mode: 'FLEXIBLE', MaximumWindowInMinutes: 60 },
    State: 'ENABLED',
    Target: {
      Arn,
      RoleArn: arnOf('SchedulerRole'),
      // No request that any of them knows: it is refused, and this is in the log beside it. The doctor function runs its checks and the audit then.
      Input: JSON.stringify({ awake: 'once a day, so that Lambda keeps this function ready' }),
    },
  },
});

/** The functions that are seldom called and can change something. */
const guarded = (fleets) => ['Alarm', 'Command', 'Pause', 'Doctor', ...(courierName(fleets) === '' ? [] : ['Courier'])];

/** The functions that are seldom called, each with the ARN that the scheduler may invoke. */
const seldom = (fleets) => [
  { name: 'Query', arn: arnOf('QueryLambdaFunction') },
  ...guarded(fleets).map((name) => ({ name, arn: aliasArnOf(name) })),
];

const ROLES = ['ScheduleRole', 'AlarmRole', 'CommandRole', 'DoctorRole'];

/**
 * `aws sts get-caller-identity` prints a session's ARN, but `aws:PrincipalArn` is the role's. The session's ARN omits the role's
 * path, so any path matches; role names are unique in an account.
 */
const principalsOf = (arn) => {
  const [, partition, account, role] = /^arn:([^:]+):sts::(\d+):assumed-role\/([^/]+)/.exec(arn) ?? [];
  if (role === undefined) return [arn];
  return [role, `*/${role}`].map((name) => `arn:${partition}:iam::${account}:role/${name}`);
};

/** Who may tell on the bus: the functions that watch, and roles that run `quorate watch`, by the fleets file or with commas between them. */
const watchersOf = (known, others) => [
  ...ROLES.map(arnOf),
  ...[...known, ...others.split(',')]
    .map((arn) => arn.trim())
    .filter((arn) => arn !== '')
    .flatMap(principalsOf),
];

module.exports = async ({ resolveVariable }) => {
  const { fleets, deploy = {} } = readBuilt() ?? { fleets: [] };
  const stack = `${await resolveVariable('self:service')}-${await resolveVariable('sls:stage')}`;
  const alarms = fleetAlarms({ fleets, idOf: logicalIdOf, stack });
  const watched = fleets.filter((fleet) => !isFrugal(fleet));
  const isWanted = deploy.dashboard === true || (await resolveVariable('param:dashboard')) === 'yes';
  const isDrawn = watched.length > 0 && isWanted;
  const acting = fleets.filter(({ policy }) => policy.mode === 'act').map(({ name }) => name);
  return {
    schedules: Object.fromEntries([
      ...fleets.map((fleet) => [logicalIdOf('Schedule', fleet.name), scheduleOf(fleet)]),
      ...seldom(fleets).map(({ name, arn }) => [`Awake${name}LambdaFunction`, awakeOf(arn)]),
    ]),
    /** What the schedules may call. */
    scheduled: [arnOf('ScheduleLambdaFunction'), ...seldom(fleets).map(({ arn }) => arn)],
    aliases: aliasesOf(guarded(fleets)),
    alarms: { ...alarms, ...proberAlarms({ fleets, stack }) },
    dashboard: isDrawn
      ? dashboardOf({
          fleets: watched,
          stack,
          alarmIdsOf: (name) => Object.keys(alarms).filter((id) => alarms[id].Properties.Dimensions[0].Value === name),
        })
      : {},
    /**
     * How many at once, at most. A fleet's watcher lives for 150 s and one begins each minute: three are all there can
     * ever be, so a fourth is a mistake. A round of probes is asked for once a second, and each ends within its
     * deadlines: five a fleet are a prober that hardly keeps up, and two are for people's questions. In a move both sides
     * are looked at; the largest fleet takes four on each.
     *
     * It is also a reservation: whatever else the account runs cannot take these away. It is no lock; that is the lease.
     */
    concurrency: {
      schedule: 3 * fleets.length,
      probe: fleets.reduce((sum, { standby }) => sum + (standby === null ? 5 : 8), 2),
      // One that watches and one that finds it watching; any alarm of the account may wake it, so it has a ceiling too.
      alarm: 2 * fleets.length,
      // Two people at once; a third one has to repeat the command.
      people: 2,
      // Doctor warns of a stack whose reservations finalize-template.cjs has removed.
      kind: deploy.reserveConcurrency === false ? 'shared' : 'reserved',
    },
    tags: { app: 'quorate', ...deploy.tags },
    announcing: announcing({
      fleets,
      idOf: logicalIdOf,
      people: deploy,
      stack,
    }),
    sides: sideResources({ fleets, stack }),
    couriers: couriers(fleets, {
      securityGroup: await resolveVariable('param:securityGroup'),
      subnets: [await resolveVariable('param:subnetA'), await resolveVariable('param:subnetB')],
    }),
    courierName: courierName(fleets),
    watchers: watchersOf(deploy.watchers ?? [], await resolveVariable('param:watchers')),
    /** Whose hosts may be read. */
    known: fleets.length > 0 ? fleets.map(({ name }) => name) : [NO_FLEET],
    /** Fleets in shadow are not only not acted on: there is no right to. */
    acting: acting.length > 0 ? acting : [NO_FLEET],
    outputs: {
      PeopleTopic: {
        Description: 'Subscribe people to this topic',
        Value: { Ref: 'PeopleTopic' },
      },
      EventsTopic: {
        Description: 'Subscribe programs to this topic for events as JSON',
        Value: { Ref: 'EventsTopic' },
      },
    },
  };
};
