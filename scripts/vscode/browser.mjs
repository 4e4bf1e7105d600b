import { chromium } from 'playwright-core';
import { getChromium } from '../tools/chromium.mjs';
import { findOnPath } from '../tools/onPath.mjs';

/** Flags that save CPU time in a window that is open for only a short time. */
const v8Flags = [
  // Optimizing the workbench's code takes longer than running it unoptimized.
  '--max-optimized-bytecode-size=0',
  '--no-maglev',
  // A large heap needs fewer garbage collections. The sizes are in MiB.
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--initial-old-space-size=512',
  // Keeps the compiled code for the next load of the workbench.
  '--no-flush-bytecode',
];

const chromiumFlags = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  `--js-flags=${v8Flags.join(' ')}`,
];

export const viewport = { width: 1280, height: 800 };

/**
 * Starts a headless Chromium that exits no later than this process.
 * @returns {Promise<import('playwright-core').Browser>}
 */
export async function startBrowser() {
  return await chromium.launch(await getLaunchOptions());
}

async function getLaunchOptions() {
  // The headless shell has no browser UI, which Chromium renders even without a window, so it uses less CPU time.
  // The variable CHROMIUM overrides that choice.
  const [shell] = process.env['CHROMIUM'] ? [] : findOnPath('chromium-headless-shell');
  return { executablePath: shell ?? (await getChromium()), args: chromiumFlags };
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
 * Starts a headless Chromium, and returns its page for VS Code. The browser exits when the page's context is closed,
 * and no later than this process.
 */
export async function openBrowserPage() {
  // The empty path selects a temporary profile. Unlike a private context, it caches the workbench's large files.
  const context = await chromium.launchPersistentContext('', { ...(await getLaunchOptions()), viewport });
  await context.addInitScript(disableAnimationsScript);
  return context.pages()[0] ?? (await context.newPage());
}
