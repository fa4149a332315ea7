import { describe, expect, it } from 'vitest';
import { fitted, padded, wrapped } from '../../../src/cli/shared/layout.ts';
import { awsCommand, quorateCommand, shell } from '../../../src/core/shell.ts';

const ARN = 'arn:aws:elasticloadbalancing:eu-central-1:123456789012:targetgroup/shop-api/0123456789abcdef';

/** The lines as a shell reads them. */
const pasted = (lines: readonly string[]): readonly string[] => lines.join('\n').replaceAll('\\\n', '').split('\n');

describe('a command in a sentence', () => {
  it.each([
    quorateCommand(shell`pause --fleet api --reason ${"Ann's deploy -- part two"} --for 30m`),
    quorateCommand('report 2026-11-23T20:00:05Z --format markdown --store dynamodb:state --fleets ../ops/fleets.yml'),
    quorateCommand('evict --fleet api i-0a1b2c3d4e5f60001 --dry-run'),
    awsCommand(shell`autoscaling resume-processes --auto-scaling-group-name ${'shop -- blue'} --scaling-processes A B`),
    awsCommand(shell`elbv2 register-targets --target-group-arn ${ARN} --targets Id=i-1,Port=80 --profile prod`),
  ])('can be pasted whole at any width: %s', (command) => {
    for (let width = 30; width <= 80; width += 1) {
      const lines = wrapped(`first run npx --no-install quorate status, then ${command}, and wait`, width);

      expect(pasted(lines).filter((line) => line.includes(command))).toHaveLength(1);
      expect(pasted(lines).filter((line) => line.includes('npx --no-install quorate status'))).toHaveLength(1);
    }
  });
});

it('keeps an ARN whole that is longer than a line', () => {
  expect(wrapped(`target group ${ARN} has no tag`)).toEqual(['target group', ARN, 'has no tag']);
});

it.each([
  ['', ''],
  ['  ', '  '],
  ['  quorum loss  ', ' '.repeat(15)],
  ['\u001b[32mremoved\u001b[39m  ', ' '.repeat(9)],
])('continues a long line under the text after %j', (label, indent) => {
  const words = 'word '.repeat(18).trim();
  const [first = '', second = '', ...others] = fitted(`${label}${words}`);

  expect([first.startsWith(`${label}word`), second.startsWith(`${indent}word`), others]).toEqual([true, true, []]);
  expect(`${first} ${second.trim()}`).toBe(`${label}${words}`);
});

it.each([
  ['wide letters', '日本', 4],
  ['a combining accent', 'Zoe\u0308', 3],
  ['a flag', '🇩🇪', 2],
  ['colour codes', '\u001b[31mred\u001b[39m', 3],
])('pads a text with %s by its columns', (_, text, columns) => {
  expect(padded(text, 6)).toBe(text + ' '.repeat(6 - columns));
});
