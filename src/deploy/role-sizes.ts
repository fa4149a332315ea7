/** Whether IAM takes the roles of a template: what one may do is refused whole when it is too long, in the middle of a deployment. */
import { readFile } from 'node:fs/promises';
import * as v from 'valibot';

/** Of all inline policies of a role together, without white space (IAM quotas). */
const ROLE_CHARS_MAX = 10_240;

const Template = v.object({
  Resources: v.record(
    v.string(),
    v.object({
      Type: v.string(),
      Properties: v.optional(
        v.object({ Policies: v.optional(v.array(v.object({ PolicyDocument: v.unknown() }))) }),
      ),
    }),
  ),
});

/** An ARN that CloudFormation fills in is at least this long. */
const ARN = 'arn:aws:lambda:eu-west-1:123456789012:function:quorate';
const VARIABLES: Readonly<Record<string, string>> = {
  'AWS::Partition': 'aws',
  'AWS::Region': 'eu-west-1',
  'AWS::AccountId': '123456789012',
};

const filledIn = (_key: string, value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return value;
  if ('Fn::GetAtt' in value || 'Ref' in value) return ARN;
  if (!('Fn::Sub' in value)) return value;
  return String(value['Fn::Sub']).replaceAll(/\$\{([^}]+)\}/g, (_, name) => VARIABLES[name] ?? '');
};

/** @throws when a role is too long, with what helps. */
export const checkRoles = async (templateFile: string): Promise<void> => {
  const { Resources } = v.parse(Template, JSON.parse(await readFile(templateFile, 'utf8')));
  for (const [name, { Type, Properties }] of Object.entries(Resources)) {
    if (Type !== 'AWS::IAM::Role') continue;
    const policies = Properties?.Policies ?? [];
    const chars = policies.reduce(
      (sum, { PolicyDocument }) => sum + JSON.stringify(PolicyDocument, filledIn).length,
      0,
    );
    if (chars > ROLE_CHARS_MAX) {
      throw new Error(
        `too many fleets for one deployment: ${name} would have ${chars} characters of IAM permissions, and the limit is ${ROLE_CHARS_MAX}. Give some fleets a file and a deployment of their own`,
      );
    }
  }
};
