import { chromium } from 'playwright-core';
import { getChromium } from '../tools/chromium.mjs';

const flags = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/**
 * Starts a headless Chromium; it ends with this process at the latest.
 * @returns {Promise<import('playwright-core').Browser>}
 */
export async function startBrowser() {
  const executablePath = await getChromium();
  return await chromium.launch({ executablePath, args: flags });
}

/** Without a graphics card a bar that runs, or an icon that turns, keeps a processor busy for as long as it is shown. */
const standStill = `{
  const sheet = new CSSStyleSheet();
  sheet.replaceSync('.progress-bit, .codicon, .codicon::before { animation: none !important }');
  document.adoptedStyleSheets.push(sheet);
}`;

/**
 * A page for VS Code, in which signs of progress do not move.
 * @param {import('playwright-core').Browser} browser
 */
export async function openPage(browser) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  await page.addInitScript(standStill);
  return page;
}
