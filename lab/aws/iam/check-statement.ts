/**
 * Rejects statements that would not work as written on AWS, or that the lab cannot evaluate. The check runs at
 * deployment, so that no run continues with a partial policy.
 */
import { checkPattern, factsOf, hasKey } from './catalogue.ts';
import type { Statement } from './policy.ts';

/** Condition keys that describe the caller or the calling service, and are therefore valid for every action. */
const FOLLOWING = new Set(['lambda:sourcefunctionarn', 'aws:sourceaccount', 'aws:sourcearn']);

/** Condition keys whose values the lab reads from the API call itself. */
const OF_CALLS = new Set([
  'events:source',
  'events:detail-type',
  'cloudwatch:namespace',
  'dynamodb:leadingkeys',
  'dynamodb:attributes',
  'autoscaling:minsize',
  'autoscaling:maxsize',
  'elasticloadbalancing:createaction',
  's3:prefix',
  'kms:viaservice',
  'iam:passedtoservice',
]);

/**
 * The actions for which the lab evaluates request tags: creating a listener rule, tagging that rule, and adding or
 * deleting instance tags.
 */
const TAGGING = new Set([
  'elasticloadbalancing:CreateRule',
  'elasticloadbalancing:AddTags',
  'ec2:CreateTags',
  'ec2:DeleteTags',
]);

/** Services whose resources have tags in the lab. */
const TAGGED = new Set(['autoscaling', 'ec2', 'elasticloadbalancing', 'ssm']);

/** @throws Error if the statement is invalid on AWS, or if the lab cannot evaluate it. */
export const checkStatement = async (statement: Statement): Promise<void> => {
  for (const action of statement.actions) await checkAction(statement, action);
};

const checkAction = async (statement: Statement, action: string): Promise<void> => {
  const where = `${statement.owner}/${statement.sid}`;
  if (/[*?]/.test(action)) {
    if (statement.conditions.length > 0) {
      throw new Error(`${where}: the lab wants actions under a condition written out`);
    }
    await checkPattern(action);
    return;
  }
  const facts = await factsOf(action);
  for (const { key } of statement.conditions) {
    if (FOLLOWING.has(key)) continue;
    if (!hasKey(facts, key)) throw new Error(`${where}: AWS knows no ${key} for ${action}`);
    if (!isTold(action, key)) throw new Error(`${where}: the lab cannot tell ${key}`);
  }
};

const isTold = (action: string, key: string): boolean => {
  if (OF_CALLS.has(key)) return true;
  const isRequestTag = key.startsWith('aws:requesttag/') || key === 'aws:tagkeys';
  if (isRequestTag) return TAGGING.has(action);
  const [service = ''] = action.split(':');
  const isTag = key.startsWith('aws:resourcetag/') || key.startsWith(`${service}:resourcetag/`);
  return isTag && TAGGED.has(service);
};
