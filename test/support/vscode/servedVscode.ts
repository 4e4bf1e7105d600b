import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type * as Servers from '../../../scripts/vscode/server.mjs';
import type * as Tools from '../../../scripts/tools/vscodeServer.mjs';
import type * as UserData from '../../../scripts/vscode/userData.mjs';
import { waitForFailureDiagnostics, collectFailureDiagnostics, reportOnFailure } from '../failureDiagnostics';
import { notificationCenterShortcut } from './notifications';
import { describePage, readExtensionLog } from './pages/pageState';
import { scriptModule } from '../scriptModule';
import { acquireTab, releaseTab } from './sharedTab';
import { VscodePage } from './vscodePage';
import { toggleThemeShortcut } from './vscodeWindow';

export interface VscodeOptions {
  /** The folder that VS Code opens. */
  workspace: string;
  /** User settings that override the defaults in scripts/vscode/userData.mjs. */
  settings?: Record<string, unknown>;
  /** Additional environment variables for the extension. */
  env?: NodeJS.ProcessEnv;
  /** VSIX to install. Default: the file from `npm test -- --vsix FILE`, or else this repository's bundle in dist/. */
  vsix?: string;
  theme?: keyof typeof themes;
  /** Whether the workspace is trusted. Default: true. */
  trust?: boolean;
}

/** Number of failure screenshots taken so far. */
let screenshotCount = 0;

const themes = { dark: 'Default Dark Modern', light: 'Default Light Modern', highContrast: 'Default High Contrast' };

/**
 * Opens a real VS Code in a headless browser, with the extension installed. It writes only to a temporary folder.
 * `close()` stops VS Code and deletes that folder. The browser tab is shared with the later tests of the file, but the
 * server, the extension host and all stored state are not.
 */
export async function openVscode(options: VscodeOptions): Promise<VscodePage> {
  const [servers, userData, tools] = await Promise.all([
    scriptModule<typeof Servers>('vscode/server.mjs'),
    scriptModule<typeof UserData>('vscode/userData.mjs'),
    scriptModule<typeof Tools>('tools/vscodeServer.mjs'),
  ]);
  const folder = mkdtempSync(join(tmpdir(), 'served-vscode-'));
  const disposers: (() => Promise<void>)[] = [() => removeFolder(folder)];
  const close = async () => {
    await waitForFailureDiagnostics();
    for (const dispose of disposers.splice(0).reverse()) await dispose();
  };
  try {
    const userDataDir = join(folder, 'user-data');
    const extensionsDir = join(folder, 'extensions');
    const theme = options.theme === undefined ? {} : { 'workbench.colorTheme': themes[options.theme] };
    // Reduce motion. Without a GPU, animations use CPU time that the tests need.
    const motion = { 'workbench.reduceMotion': 'on', 'editor.cursorBlinking': 'solid' };
    userData.writeUserSettings(userDataDir, { ...motion, ...theme, ...options.settings });
    const bind = (key: string, command: string) => ({ key: key.toLowerCase().replace('control', 'ctrl'), command });
    const bindings = [
      bind(toggleThemeShortcut, 'workbench.action.toggleLightDarkThemes'),
      bind(notificationCenterShortcut, 'notifications.showList'),
    ];
    writeFileSync(join(userDataDir, 'User', 'keybindings.json'), JSON.stringify(bindings));
    mkdirSync(extensionsDir);
    const installation = { server: await tools.getVscodeServer(), userDataDir, extensionsDir };
    const vsix = options.vsix ?? process.env['JETSTREAM_TEST_VSIX'];
    if (vsix) await servers.installVsix(installation, vsix);
    else userData.linkExtension(extensionsDir);
    const tab = await acquireTab();
    const { page } = tab;
    const starting = servers.startVscodeServer({
      ...installation,
      preferredPort: tab.port,
      isMinimal: true,
      trust: options.trust !== false,
      // Isolate the tests from the developer's own contexts.
      env: { XDG_CONFIG_HOME: join(folder, 'config'), ...options.env },
    });
    const server = await starting.catch(async (error: unknown) => {
      await releaseTab(tab);
      throw error;
    });
    disposers.push(
      () => server.stop(),
      () => releaseTab(tab),
    );
    const url = server.pageOf(options.workspace);
    const emptyUrl = server.pageOf();
    const hasLogFiles = existsSync(join(installation.server, 'node_modules', '@vscode', 'spdlog', 'build', 'Release'));
    const folders = { userDataDir, extensionsDir, hasLogFiles };
    const vscode = new VscodePage(page, { url, emptyUrl, ...folders, close, serverLog: server.log });
    const unregister = reportOnFailure(`VS Code on ${options.workspace}`, async () => {
      const screenshotPath = await vscode.saveScreenshot(`failed-${process.pid}-${(screenshotCount += 1)}`);
      return [screenshotPath, readExtensionLog(folder), await describePage(page)].join('\n');
    });
    disposers.push(() => Promise.resolve(unregister()));
    await vscode.open();
    return vscode;
  } catch (error) {
    const state = await collectFailureDiagnostics();
    await close();
    throw new Error(`VS Code did not open: ${(error as Error).message}\n${state}`, { cause: error });
  }
}

function removeFolder(folder: string): Promise<void> {
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  return Promise.resolve();
}
