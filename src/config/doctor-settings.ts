/**
 * Parses the environment variables that serverless.yml sets only for the doctor function. They name the deployed
 * resources that it checks.
 */
import * as v from 'valibot';
import type { DataOf } from '../core/model/stored/fields.ts';
import { DEFAULT_MEMORY } from './deploy-field.ts';

const list = v.pipe(
  v.string(),
  v.transform((text) => text.split(',').filter((each) => each !== '')),
);

const megabytes = (fallback: number) => v.optional(v.pipe(v.string(), v.transform(Number), v.number()), `${fallback}`);

export const DoctorEnvironment = v.pipe(
  v.object({
    AWS_REGION: v.string(),
    ACCOUNT: v.string(),
    STAGE: v.string(),
    ACTING_ROLES: list,
    TOPIC: v.string(),
    MAIL: v.string(),
    MAIL_ROLE: v.string(),
    PEOPLE_ROLE: v.string(),
    BUS_ARN: v.string(),
    STACK: v.string(),
    DEAD_LETTERS: v.string(),
    CONCURRENCY: v.optional(v.string()),
    WATCHER_MEMORY: megabytes(DEFAULT_MEMORY.watcherMemory),
    PROBER_MEMORY: megabytes(DEFAULT_MEMORY.proberMemory),
  }),
  v.transform((given) => ({
    region: given.AWS_REGION,
    account: given.ACCOUNT,
    stage: given.STAGE,
    /** ARNs of the roles of the functions that take actions. */
    actingRoles: given.ACTING_ROLES,
    /** ARN of the SNS topic that notifies operators. */
    topic: given.TOPIC,
    /** ARN of the state machine that publishes to the topic. */
    mail: given.MAIL,
    /** ARN of that state machine's role. */
    mailRole: given.MAIL_ROLE,
    /** ARN of the role with which EventBridge starts that state machine. */
    peopleRole: given.PEOPLE_ROLE,
    /** ARN of the event bus. */
    bus: given.BUS_ARN,
    /** ARN of the CloudFormation stack. */
    stack: given.STACK,
    /** URL of the dead-letter queue. */
    deadLetters: given.DEAD_LETTERS,
    /** Whether the stack was deployed with `reserveConcurrency: false`. */
    isUnreserved: given.CONCURRENCY === 'shared',
    /** The memory of the controller and the probers. It differs from the fleets file's after `deploy --param`. */
    memory: { watcherMemory: given.WATCHER_MEMORY, proberMemory: given.PROBER_MEMORY },
  })),
);
export type DoctorSettings = DataOf<typeof DoctorEnvironment>;
