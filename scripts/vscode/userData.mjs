import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../launch.mjs';

/** Settings that suppress unrelated prompts and UI in a new VS Code profile. */
const quietSettings = {
  'chat.disableAIFeatures': true,
  'extensions.autoCheckUpdates': false,
  'extensions.autoUpdate': false,
  'extensions.ignoreRecommendations': true,
  'git.openRepositoryInParentFolders': 'never',
  'remote.autoForwardPorts': false,
  // Otherwise, the extension host scans all processes for ports every two seconds, even with forwarding disabled.
  'remote.autoForwardPortsSource': 'output',
  'security.workspace.trust.startupPrompt': 'never',
  'telemetry.telemetryLevel': 'off',
  'update.mode': 'none',
  'update.showReleaseNotes': false,
  'window.commandCenter': false,
  'workbench.enableExperiments': false,
  'workbench.layoutControl.enabled': false,
  'workbench.secondarySideBar.defaultVisibility': 'hidden',
  'workbench.startupEditor': 'none',
  'workbench.tips.enabled': false,
  'workbench.welcomePage.walkthroughs.openOnInstall': false,
};

/**
 * Creates a user data folder that works with both VS Code Server and desktop VS Code.
 * @param {string} userDataDir
 * @param {Record<string, unknown>} [settings] Settings that override the defaults.
 */
export function writeUserSettings(userDataDir, settings = {}) {
  mkdirSync(join(userDataDir, 'User'), { recursive: true });
  writeFileSync(join(userDataDir, 'User', 'settings.json'), JSON.stringify({ ...quietSettings, ...settings }, null, 2));
}

/**
 * Links this repository into an extensions folder as if it were installed. VS Code then runs the bundle in dist/.
 * @param {string} extensionsDir
 * @param {string} [folder] Folder of another extension to link instead.
 * @param {string} [name] Name of the link in `extensionsDir`.
 */
export function linkExtension(extensionsDir, folder = root, name = 'jetstream-backup.jetstream-backup-0.0.0') {
  mkdirSync(extensionsDir, { recursive: true });
  symlinkSync(folder, join(extensionsDir, name), 'junction');
}
