/** The tag of an Auto Scaling group in a printed command. */
import { expect, it } from 'vitest';
import { groupTag } from '../../../src/core/shell.ts';

it('a tag that is created is propagated to new instances, and one that is deleted has no value', () => {
  expect(groupTag('web', 'quorate:fleet', 'shop')).toMatch(/,Key=quorate:fleet,Value=shop,PropagateAtLaunch=true$/);
  expect(groupTag('web', 'quorate:fleet')).toMatch(/,Key=quorate:fleet$/);
});
