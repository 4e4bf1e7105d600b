import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import Mocha from 'mocha';
import { extensions } from 'vscode';
import TallyReporter from '../support/tallyReporter';
import { printTestOutput } from '../support/vscode/printTestOutput';

/**
 * Runs the tests in the extension host. A served or desktop VS Code calls this function. {@link TallyReporter} writes
 * the result to a file, because VS Code exits with 0 even if its extension host was killed.
 */
export async function run(): Promise<void> {
  isolateFromAwsFiles();
  const grep = process.env['JETSTREAM_TEST_GREP'];
  const mocha = new Mocha({
    reporter: TallyReporter,
    timeout: 1_200_000,
    color: false,
    forbidOnly: true,
    ...(grep ? { grep } : {}),
  });
  Mocha.reporters.Base.consoleLog = printTestOutput;
  mocha.rootHooks({ beforeAll: printExtensionUnderTest });
  for (const file of listSelectedFiles()) mocha.addFile(file);
  const failures = await new Promise<number>((resolve) => mocha.run(resolve));
  if (failures > 0) throw new Error(`${failures} tests failed in VS Code`);
}

/** Returns the paths of the files that the runner selected, or of all files if the debugger started the tests. */
function listSelectedFiles(): string[] {
  const names = process.env['JETSTREAM_TEST_FILES']?.split(',');
  if (names !== undefined) return names.map((name) => join(__dirname, '..', `${name}.test.js`));
  const files = readdirSync(__dirname, { recursive: true, encoding: 'utf8' }).sort();
  return files.filter((file) => file.endsWith('.test.js')).map((file) => join(__dirname, file));
}

/** Hides the developer's AWS files. The storage thread copies the environment when it starts, so this comes first. */
function isolateFromAwsFiles(): void {
  const folder = process.env['XDG_CONFIG_HOME'] ?? '';
  process.env['AWS_CONFIG_FILE'] = join(folder, 'aws-config');
  process.env['AWS_SHARED_CREDENTIALS_FILE'] = join(folder, 'aws-credentials');
  process.env['AWS_EC2_METADATA_DISABLED'] = 'true';
  delete process.env['AWS_CA_BUNDLE'];
}

/**
 * Prints the path of the extension from a root hook, because output from before the tests start does not reach the
 * terminal in a served VS Code.
 */
function printExtensionUnderTest(): void {
  const extension = extensions.getExtension('jetstream-backup.jetstream-backup');
  printTestOutput(`extension under test: ${extension?.extensionPath ?? 'none'}`);
}
