/** What doctor and the dry run of a failover say about a Cognito user pool that the fleets file does not name. */
export const describeUnnamedPool = (arn: string): string =>
  `a failover would be rolled back at the switch, which needs an IAM permission on Cognito user pool ${arn}`;
