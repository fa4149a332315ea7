/** The deployment that a command or a notification is about. */

export interface DeploymentTarget {
  /** `null` when it could not be determined. */
  readonly account: string | null;
  readonly region: string | null;
  readonly stage: string;
}

export const describeTarget = ({ account, region, stage }: DeploymentTarget): string =>
  `account ${account ?? 'unknown'}, region ${region ?? 'unknown'}, stage ${stage}`;
