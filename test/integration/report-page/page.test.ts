/** Tests the report page in Chromium. With `SCREENSHOTS=FOLDER`, a screenshot of every case is saved. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { findBrowser } from '../../../lab/setup/tools.ts';
import { renderHtmlReport } from '../../../src/cli/incidents/report.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { T0 } from '../../support/core/observations.ts';
import {
  BLOCKED,
  EVICTION,
  FAILOVER,
  linesIn,
  packed,
  record,
  SEVERAL_FAILURES,
  withHostileText,
} from '../../support/recorded.ts';

const executablePath = findBrowser();
const SCREENSHOTS = process.env['SCREENSHOTS'];
const DESKTOP = { viewport: { width: 1280, height: 720 } };
const PHONE = { viewport: { width: 360, height: 740 } };

describe.skipIf(executablePath === undefined)('the report page (needs Chromium)', () => {
  const folder = mkdtempSync(join(inject('scratch'), 'pages-'));
  let browser: Browser;
  let page: Page;
  let eviction: Buffer;
  /** Requests and errors since the page was opened. */
  let requestsAndErrors: string[];

  beforeAll(async () => {
    const args = ['--disable-gpu', '--disable-quic', '--disable-background-networking'];
    browser = await chromium.launch({ executablePath: executablePath ?? '', args });
    page = await browser.newPage();
    page.on('request', (request) => {
      if (!request.isNavigationRequest()) requestsAndErrors.push(request.url());
    });
    page.on('pageerror', ({ message }) => void requestsAndErrors.push(message));
    page.on('console', (message) => void requestsAndErrors.push(message.text()));
    eviction = (await record(EVICTION)).bytes;
  });

  afterAll(async () => await browser.close());

  const open = async (name: string, bytes: Uint8Array): Promise<void> => {
    const file = join(folder, `${name}.html`);
    writeFileSync(file, await renderHtmlReport(await reportOf(readRecording([bytes]))));
    requestsAndErrors = [];
    await view(DESKTOP);
    await page.goto(pathToFileURL(file).href);
  };
  const view = async ({ viewport, colorScheme = 'light' }: BrowserContextOptions): Promise<void> => {
    await page.setViewportSize(viewport ?? DESKTOP.viewport);
    await page.emulateMedia({ media: 'screen', colorScheme });
  };
  const saveScreenshot = async (name: string): Promise<void> => {
    if (SCREENSHOTS === undefined) return;
    await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`), fullPage: true });
  };
  const style = async (selector: string, property: string): Promise<string> =>
    await page.evaluate(`getComputedStyle(document.querySelector('${selector}')).${property}`);
  const inspector = async (): Promise<string> => await page.locator('#inspector').innerText();

  it.each([
    ['eviction', EVICTION, 4, 'Why Quorate acted'],
    ['failover', FAILOVER, 6, 'Why Quorate acted'],
    ['blocked', BLOCKED, 3, 'Blocked by '],
    ['fifty-members', { ...EVICTION, nodes: 50, untilMs: T0 + 58_000 }, 50, 'Why Quorate acted'],
  ])(
    'of %s shows the summary on the first screen, fits a phone, and makes no requests',
    async (name, script, lanes, decision) => {
      await open(name, (await record(script)).bytes);
      await saveScreenshot(name);
      const answers = await page.locator('.answers').boundingBox();
      expect(answers!.y + answers!.height).toBeLessThanOrEqual(DESKTOP.viewport.height);
      expect(await page.locator('.row.member').count()).toBeGreaterThanOrEqual(lanes);
      expect(await inspector()).toContain(decision);
      await view({ ...PHONE, colorScheme: 'dark' });
      await saveScreenshot(`${name}-phone-dark`);
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(PHONE.viewport.width);
      expect(requestsAndErrors).toEqual([]);
    },
  );

  it('of several failures shows the chart on the first screen, and fits a phone', async () => {
    await open('several', (await record(SEVERAL_FAILURES)).bytes);
    await saveScreenshot('several');
    const plot = await page.locator('.plot').last().boundingBox();
    expect(plot!.y + plot!.height).toBeLessThanOrEqual(DESKTOP.viewport.height);
    await view({ viewport: { width: 390, height: 844 } });
    await saveScreenshot('several-phone');
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(390);
    expect(requestsAndErrors).toEqual([]);
  });

  it('selects a time by pointer and by keyboard, and shows the results of each prober', async () => {
    await open('eviction', eviction);
    expect(await inspector()).toMatch(/i-3[\s\S]*probe-a unhealthy[\s\S]*probe-b unhealthy/);
    await page.locator('.row.member .bar.good').first().click();
    expect(await inspector()).toContain('Why Quorate did not act');
    await page.locator('#slider').press('Home');
    const first = await page.locator('#slider').getAttribute('aria-valuetext');
    await page.keyboard.press('ArrowRight');
    expect(await page.locator('#slider').getAttribute('aria-valuetext')).not.toBe(first);
    await page.locator('tr.is-action', { hasText: 'Kill' }).getByRole('button').press('Enter');
    expect(await inspector()).toContain('Kill the member process');
    await page.locator('#next').press('Enter');
    expect(await inspector()).not.toContain('Kill the member process');
  });

  it('labels the y axis of every plot, and ends the incident lane with the status in the badge', async () => {
    await open('eviction', eviction);
    const scales = await page.locator('.plot .scale').allTextContents();
    expect(scales).toHaveLength(await page.locator('.plot').count());
    expect(scales[0]).toBe('30');
    expect(await page.locator('.incident .bar').last().textContent()).toBe(
      await page.locator('header .badge').textContent(),
    );
  });

  it('shows a gap as a gap when it is selected', async () => {
    await open('gap', packed(linesIn(eviction).toSpliced(6, 5)));
    await page.locator('.gap').scrollIntoViewIfNeeded();
    const { x, y, width, height } = (await page.locator('.gap').boundingBox())!;
    await page.mouse.click(x + width / 2, y + height / 2);
    await saveScreenshot('gap');
    expect(await inspector()).toContain('Gap: this period was not recorded');
  });

  it('has a dark theme, prints in the light theme without controls, and marks conditions by pattern', async () => {
    await open('eviction', eviction);
    const light = await style('h1', 'color');
    await view({ ...DESKTOP, colorScheme: 'dark' });
    expect(await style('h1', 'color')).not.toBe(light);
    await page.emulateMedia({ media: 'print' });
    expect(await style('h1', 'color')).toBe(light);
    expect(await page.locator('#slider').isVisible()).toBe(false);
    const tones = ['good', 'bad', 'warn', 'busy', 'neutral'];
    const patterns = tones.map(async (tone) =>
      (await style(`.swatch.${tone}`, 'backgroundImage')).replace(/rgba?\(.*?\)/g, ''),
    );
    expect(new Set(await Promise.all(patterns)).size).toBe(tones.length);
  });

  it('escapes untrusted text', async () => {
    await open('hostile', withHostileText(eviction));
    expect(await page.locator('img, a').count()).toBe(0);
    expect(await page.locator('script').count()).toBe(2);
    expect(await inspector()).toContain('</script><img');
    expect(await page.locator('#events').innerText()).toContain('</script><img');
    expect(requestsAndErrors).toEqual([]);
  });
});
