import { describe, expect, it } from 'vitest';
import { describeAwsFailure } from '../../../../src/aws/sdk/failure.ts';

const denied = (message: string) =>
  describeAwsFailure('events:PutEvents', { kind: 'refused', code: 'AccessDeniedException', message });

describe('a call that AWS denied', () => {
  it('names what to fix: the role or the resource policy', () => {
    const user = 'User: arn:aws:sts::123456789012:assumed-role/watch-vm/i-0a is not authorized';

    expect(denied(`${user} because no identity-based policy allows it`)).toMatch(
      /: allow that action to the role or user that asked$/,
    );
    expect(denied(`${user} with an explicit deny in a resource-based policy`)).toMatch(
      /: only the principals that the resource names may do that: docs\/security.md, "Entry points"$/,
    );
  });
});
