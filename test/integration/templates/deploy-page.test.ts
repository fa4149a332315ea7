/** The documented permissions, concurrency and cost must match the template. `WRITE=1` regenerates the cost section. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { quorate } from '../../support/cli/cli.ts';
import { packaged } from '../../support/package/packaged.ts';
import { Template } from '../../support/package/template.ts';

const PAGE = 'docs/cost.md';

interface CostEstimate {
  readonly fleets: readonly { readonly kind: string; readonly usd: number }[];
  /** The total, including the resources that exist once per deployment. */
  readonly usd: number;
}

const page = (file: string = PAGE): string => readFileSync(file, 'utf8');

describe('the documentation', () => {
  it.each([
    ['watchful', 'example', 14.75, 15],
    ['frugal', 'frugal', 1.2, 1.3],
  ] as const)(
    'shows the cost of a %s fleet, which is within its target',
    async (kind, fleets, goalUsd, totalGoalUsd) => {
      const { out, fleetsFile } = packaged(fleets);
      const template = join(out, 'cloudformation-template-update-stack.json');
      const options = ['--cost', '--template', template] as const;
      const textReport = await quorate('check', fleetsFile, ...options);
      const json = await quorate('check', fleetsFile, ...options, '--json');

      const { fleets: estimates, usd } = JSON.parse(json.out) as CostEstimate;
      const [fleet] = estimates;
      expect(fleet?.kind).toBe(kind);
      expect(fleet?.usd).toBeLessThanOrEqual(goalUsd);
      // The total also includes the fixed cost of the deployment.
      expect(usd).toBeLessThanOrEqual(totalGoalUsd);
      const costSection = new RegExp(`(<!-- cost: ${kind} -->\n)[^<]*(<!-- /cost -->)`);
      const amounts = textReport.out.replaceAll(/ {2}= .*$/gm, '');
      const block = `\`\`\`\n${amounts}\n\`\`\`\n`;
      if (process.env['WRITE'] === '1') {
        writeFileSync(
          PAGE,
          page().replace(costSection, (_, head, foot) => `${head}${block}${foot}`),
        );
      }
      // The page itemises the cost of the `watchful` fleet, and gives only the total for the `frugal` fleet.
      expect(page()).toContain(kind === 'frugal' ? `about $${usd.toFixed(1)}0 a month` : block);
    },
  );

  it('has a row for every statement of the roles', () => {
    const sids = [
      ...readFileSync('infra/stack/roles.yml', 'utf8').matchAll(/Sid: (\w+)/g),
      ...readFileSync('infra/stack/standby.cjs', 'utf8').matchAll(/allow\(\s*'(\w+)'/g),
    ].map(([, sid]) => sid);
    expect(sids.length).toBeGreaterThan(10);
    const security = page('docs/permissions.md');
    expect(sids.filter((sid) => !new RegExp(`\\b${sid}\\b`).test(security))).toEqual([]);
  });

  it('names every statement of a packaged role', () => {
    const template = new Template(packaged('plumbed').out);
    const roles = Object.keys(template.resources).filter((id) => template.resources[id]?.Type === 'AWS::IAM::Role');
    const sids = roles.flatMap((role) => template.statementsOf(role).map(({ Sid }) => Sid));
    const pages = page('docs/permissions.md') + page('docs/security.md');

    expect(sids.filter((sid) => !pages.includes(`| ${sid} `) && !pages.includes(`\`${sid}\``))).toEqual([]);
  });

  it('states the concurrency that one fleet reserves', () => {
    const reserved = new Template(packaged('example').out)
      .ofType('AWS::Lambda::Function')
      .map(({ Properties }) => Number(Properties['ReservedConcurrentExecutions'] ?? 0));
    const sum = reserved.reduce((all, each) => all + each, 0);
    expect(page('docs/deploy.md')).toContain(`reserve ${sum} for one fleet,`);
  });

  it("states the stack's size", () => {
    const template = new Template(packaged('example').out);
    const [functions, roles] = ['AWS::Lambda::Function', 'AWS::IAM::Role'].map((type) => template.ofType(type).length);
    const tens = Math.round(Object.keys(template.resources).length / 10) * 10;

    expect(page('docs/concepts.md')).toContain(
      `about ${tens} resources, including ${functions} functions and ${roles} IAM roles`,
    );
  });
});
