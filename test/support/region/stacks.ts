/** Creates a stack as `aws cloudformation deploy` does: with a change set, through the HTTP API. */
import { setTimeout as sleep } from 'node:timers/promises';
import { record, records } from '../../../lab/aws/gateway/parameters.ts';
import { createRawCalls, type RawCalls } from '../../../lab/aws/gateway/raw-calls.ts';

export const rawCallsTo = (endpoint: string): RawCalls =>
  createRawCalls(async ({ path, headers: all, body }) => {
    const { host: _, ...headers } = all;
    const answer = await fetch(`${endpoint}${path}`, { method: 'POST', headers, body });
    const content = Buffer.from(await answer.arrayBuffer());
    return { status: answer.status, headers: Object.fromEntries(answer.headers), body: content };
  });

/** @returns the stack's final status, followed by the reason of each failure */
export const createStack = async (endpoint: string, StackName: string, TemplateBody: string): Promise<string> => {
  const raw = rawCallsTo(endpoint);
  const call = async (action: string, more: Record<string, string> = {}) =>
    record(await raw.query('cloudformation', action, { StackName, ...more }), `${action}Result`);
  const change = { ChangeSetName: 'first' };
  await call('CreateChangeSet', { ...change, ChangeSetType: 'CREATE', TemplateBody });
  while ((await call('DescribeChangeSet', change))['Status'] === 'CREATE_PENDING') await sleep(50);
  await call('ExecuteChangeSet', change);
  for (;;) {
    const events = records(record(await call('DescribeStackEvents'), 'StackEvents'), 'member');
    const status = String(events[0]?.['ResourceStatus']);
    if (events[0]?.['LogicalResourceId'] === StackName && !status.endsWith('IN_PROGRESS')) {
      const failed = events.filter((each) => String(each['ResourceStatus']).endsWith('FAILED'));
      return [status, ...failed.map((each) => each['ResourceStatusReason'])].join(' ');
    }
    await sleep(50);
  }
};
