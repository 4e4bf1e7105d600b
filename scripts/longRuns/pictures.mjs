import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../launch.mjs';
import { getNatsServer, natsServerVariable } from '../tools/nats.mjs';
import { messageOf, runTimed } from '../tools/say.mjs';
import versions from '../versions.json' with { type: 'json' };
import { build } from '../testRun/build.mjs';
import { startBrowser } from '../vscode/browser.mjs';

const folder = join(root, 'docs', 'pictures');

try {
  process.env[natsServerVariable(versions.demoServer)] = await getNatsServer(versions.demoServer);
  await build();
  await runTimed('icon', 'media/icon.png', renderIcon);
  const { takePictures } = await import(pathToFileURL(join(root, 'out', 'test', 'pictures', 'takePictures.js')).href);
  await runTimed('pictures', folder, () => takePictures(versions.demoServer, folder));
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}

/** Renders the icon as a PNG, because the marketplaces do not accept SVG. */
async function renderIcon() {
  const browser = await startBrowser();
  try {
    const page = await browser.newPage({ viewport: { width: 256, height: 256 } });
    await page.goto(pathToFileURL(join(folder, 'icon.svg')).href);
    await page.screenshot({ path: join(root, 'media', 'icon.png'), omitBackground: true });
  } finally {
    await browser.close();
  }
}
