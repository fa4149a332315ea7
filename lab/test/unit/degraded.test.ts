import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { optionsFor, readLabOptions, refusalOf, runOptionsOf } from '../../cli/options.ts';
import { findScenario, packageOf } from '../../scenarios/all.ts';
import { fleetsFor } from '../../setup/packages.ts';

it('runs pools-fill on Tomcat, and on nothing else', () => {
  expect(runOptionsOf('pools-fill', readLabOptions(['pools-fill']), 0).app).toBe('spring');
  expect(packageOf('pools-fill').app).toBe('spring');
  expect(refusalOf('pools-fill', 'on', 'spring')).toBeNull();
  expect(refusalOf('pools-fill', 'on', 'plain')).toMatch(/needs --app spring/);
});

it("gives Quorate and the load balancer a check on the users' port in pools-fill", async () => {
  const { api } = parse(await fleetsFor({ profile: 'fast', ...packageOf('pools-fill') })).fleets;
  expect(api.application).toEqual({ port: 8080, path: '/readyz' });
  expect(findScenario('pools-fill')?.healthCheck).toEqual(api.application);
});

it.each([
  ['rare-pauses', 'balanced'],
  ['all-starved', 'balanced'],
  ['brief-pauses', 'fast'],
  ['hot-key', 'fast'],
  ['database-outage', 'fast'],
])('lets Quorate restart members in %s, whose recommended profile is %s', (name, profile) => {
  expect(optionsFor(name, readLabOptions([name, '--recommended'])).profile).toBe(profile);
  expect(packageOf(name)).not.toHaveProperty('restart');
});
