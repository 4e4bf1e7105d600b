// npm run package [-- --pre-release]: packages the bundle as jetstream-backup.vsix. Warnings from vsce count as
// failures.
import { join } from 'node:path';
import { root } from './launch.mjs';
import { runProgram } from './tools/runProgram.mjs';

const vsix = 'jetstream-backup.vsix';
const vsce = join('node_modules', '@vscode', 'vsce', 'vsce');

/**
 * @param {string[]} args Arguments for Node.
 * @returns {Promise<boolean>} Whether the program succeeded without warnings.
 */
async function runsWithoutWarnings(...args) {
  const { code, output } = await runProgram(process.execPath, args, { cwd: root });
  process.stdout.write(output);
  // The second pattern is the warning format of GitHub Actions.
  const hasWarning = / WARNING |^::warning::/m.test(output);
  if (hasWarning) console.error(`${vsix} is not ready to publish. Fix the warning above.`);
  return code === 0 && !hasWarning;
}

// VS Code shows MARKETPLACE.md as the extension's details page. README.md opens with instructions for a clone.
const options = ['--no-dependencies', '--readme-path', 'MARKETPLACE.md', '--out', vsix];
const isPackaged = await runsWithoutWarnings(vsce, 'package', ...options, ...process.argv.slice(2));
process.exitCode = isPackaged && (await runsWithoutWarnings(join('scripts', 'check-vsix.mjs'), vsix)) ? 0 : 1;
