/** Takes the manual's screenshot of an incident report. */
import { readFile } from 'node:fs/promises';
import { gunzipSync, gzipSync } from 'node:zlib';
import { chromium } from 'playwright-core';
import { findBrowser } from '../lab/setup/tools.ts';
import { renderHtmlReport } from '../src/cli/incidents/report.ts';
import { readRecording } from '../src/incidents/recording/read.ts';
import { reportOf } from '../src/incidents/report/summary.ts';

const VIEWPORT = { width: 1200, height: 1300 };

/** Leaves out the users' requests, which only the lab records. @throws Error without Chromium */
export const takePicture = async (recording: string, path: string): Promise<void> => {
  const executablePath = findBrowser();
  if (executablePath === undefined) throw new Error('the picture needs Chromium on the PATH');
  const lines = gunzipSync(await readFile(recording))
    .toString()
    .split('\n')
    .filter((line) => !line.startsWith('{"type":"requests"'));
  const html = await renderHtmlReport(await reportOf(readRecording([gzipSync(lines.join('\n'))])));
  const args = ['--disable-gpu', '--disable-quic', '--disable-background-networking'];
  const browser = await chromium.launch({ executablePath, args });
  try {
    const page = await browser.newPage({ viewport: VIEWPORT });
    await page.setContent(html);
    await page.screenshot({ path });
  } finally {
    await browser.close();
  }
};
