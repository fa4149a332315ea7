/** `node tools/demo-picture.ts`: takes the manual's screenshots of an incident report, from the demo's stored recording. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { chromium } from 'playwright-core';
import { findBrowser } from '../lab/setup/tools.ts';
import { recordingOf } from '../src/cli/incidents/demo.ts';
import { renderHtmlReport } from '../src/cli/incidents/report.ts';
import { HOME } from '../src/deploy/home.ts';
import { readRecording } from '../src/incidents/recording/read.ts';
import { reportOf } from '../src/incidents/report/summary.ts';

/** docs/an-incident.md prints its examples from the same recording, so its figures agree with the picture's. */
export const PICTURED = 'metaspace-zombie';
const PICTURE = join(HOME, 'docs/images/incident-report.png');
const VIEWPORT = { width: 1200, height: 1262 };
/** The README shows only the top of the report, down to this card. */
const SUMMARY = join(HOME, 'docs/images/incident-summary.png');
const LAST_CARD = 'section:has(> h2:text-is("Probable cause"))';

/** @throws Error without Chromium */
export const takePicture = async (): Promise<void> => {
  const executablePath = findBrowser();
  if (executablePath === undefined) throw new Error('the picture needs Chromium on the PATH');
  const recording = await readFile(recordingOf(PICTURED));
  const html = await renderHtmlReport(await reportOf(readRecording([recording])));
  const args = ['--disable-gpu', '--disable-quic', '--disable-background-networking'];
  const browser = await chromium.launch({ executablePath, args });
  try {
    const page = await browser.newPage({ viewport: VIEWPORT });
    await page.setContent(html);
    await page.screenshot({ path: PICTURE });
    const { y = 0, height = 0 } = (await page.locator(LAST_CARD).boundingBox()) ?? {};
    await page.screenshot({ path: SUMMARY, clip: { x: 0, y: 0, width: VIEWPORT.width, height: y + height + 14 } });
  } finally {
    await browser.close();
  }
};

if (import.meta.main) await takePicture();
