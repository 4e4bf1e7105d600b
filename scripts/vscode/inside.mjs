import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resolveCliArgsFromVSCodeExecutablePath, runTests } from '@vscode/test-electron';
import { root } from '../launch.mjs';
import { runProgramOrThrow } from '../tools/runProgram.mjs';
import { messageOf, logStatus } from '../tools/say.mjs';
import { getDesktopVscode } from '../tools/vscodeDesktop.mjs';
import { getVscodeServer } from '../tools/vscodeServer.mjs';
import { logFile } from './logFile.mjs';
import { installVsix } from './server.mjs';
import { writeUserSettings } from './userData.mjs';

/**
 * Runs a module in the extension host of a real VS Code: the desktop version if available, otherwise VS Code Server. VS
 * Code calls the module's `run` and exits when it finishes.
 * @param {string} entry Path of the compiled module, relative to `out`.
 * @param {{ vsix?: string | undefined, env?: NodeJS.ProcessEnv, inactive?: boolean }} [options] `vsix` is installed and
 * used instead of the working tree. With `inactive`, the module must activate the extension itself.
 */
export async function runInExtensionHost(entry, { vsix, env = {}, inactive = false } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'vsc'));
  try {
    const userDataDir = join(folder, 'user-data');
    const extensionsDir = join(folder, 'extensions');
    const workspace = join(folder, 'workspace');
    cpSync(join(root, 'test', 'fixtures', 'workspace'), workspace, { recursive: true });
    writeUserSettings(userDataDir);
    mkdirSync(extensionsDir);
    const desktop = await getDesktopVscode();
    if (desktop.path === undefined) logStatus('VS Code', `using VS Code Server, because ${desktop.why}`);
    else logStatus('VS Code', desktop.path);
    if (vsix !== undefined) await install(vsix, desktop.path, { userDataDir, extensionsDir });
    rmSync(logFile, { force: true });
    const unpacked = inactive ? createInactiveCopy(folder) : root;
    await runTests({
      vscodeExecutablePath: desktop.path ?? join(root, 'scripts', 'servedVscode.mjs'),
      extensionDevelopmentPath: vsix === undefined ? unpacked : createEmptyExtension(folder),
      extensionTestsPath: join(root, 'out', entry),
      launchArgs: [workspace, `--user-data-dir=${userDataDir}`, `--extensions-dir=${extensionsDir}`],
      // Isolate the run from the developer's own contexts.
      extensionTestsEnv: { ...process.env, XDG_CONFIG_HOME: join(folder, 'config'), ...env },
    });
  } catch (error) {
    const log = existsSync(logFile) ? readFileSync(logFile, 'utf8').trimEnd().split('\n').slice(-25) : [];
    throw new Error([messageOf(error), ...log.map((line) => line.slice(0, 300))].join('\n'), { cause: error });
  } finally {
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/**
 * @param {string} vsix
 * @param {string | undefined} desktop
 * @param {{ userDataDir: string, extensionsDir: string }} folders
 */
async function install(vsix, desktop, folders) {
  logStatus('VS Code', `installing ${vsix}`);
  if (desktop === undefined) return await installVsix({ server: await getVscodeServer(), ...folders }, vsix);
  const [program = '', ...args] = resolveCliArgsFromVSCodeExecutablePath(desktop, { reuseMachineInstall: true });
  const folderArgs = [`--user-data-dir=${folders.userDataDir}`, `--extensions-dir=${folders.extensionsDir}`];
  await runProgramOrThrow(program, [...args, ...folderArgs, '--install-extension', vsix]);
}

/**
 * Creates a copy of the extension without activation events, so that it does not activate at startup.
 * @param {string} folder
 */
function createInactiveCopy(folder) {
  const copy = join(folder, 'inactive');
  for (const name of ['dist', 'media', 'package.nls.json']) {
    cpSync(join(root, name), join(copy, name), { recursive: true });
  }
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  writeFileSync(join(copy, 'package.json'), JSON.stringify({ ...manifest, activationEvents: [] }));
  return copy;
}

/**
 * Creates an empty extension. VS Code runs a test module only with an extension under development, and this one does
 * not shadow the installed VSIX.
 * @param {string} folder
 */
function createEmptyExtension(folder) {
  const extension = join(folder, 'tests');
  mkdirSync(extension);
  const manifest = { name: 'tests', publisher: 'jetstream-backup', version: '0.0.0', engines: { vscode: '*' } };
  writeFileSync(join(extension, 'package.json'), JSON.stringify(manifest));
  return extension;
}
