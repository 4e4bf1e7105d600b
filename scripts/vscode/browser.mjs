import { chromium } from 'playwright-core';
import { getChromium } from '../tools/chromium.mjs';

const chromiumFlags = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/**
 * Starts a headless Chromium that exits no later than this process.
 * @returns {Promise<import('playwright-core').Browser>}
 */
export async function startBrowser() {
  const executablePath = await getChromium();
  return await chromium.launch({ executablePath, args: chromiumFlags });
}

/**
 * Script that disables progress animations. Without a GPU, a progress bar or spinner keeps a CPU busy while it is
 * visible.
 */
const disableAnimationsScript = `{
  const sheet = new CSSStyleSheet();
  sheet.replaceSync('.progress-bit, .codicon, .codicon::before { animation: none !important }');
  document.adoptedStyleSheets.push(sheet);
}`;

/**
 * Opens a page for VS Code with progress animations disabled.
 * @param {import('playwright-core').Browser} browser
 */
export async function openPage(browser) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  await page.addInitScript(disableAnimationsScript);
  return page;
}
