// Runs test/host in a real VS Code. If JETSTREAM_TEST_VSIX is set, installs and tests that file instead of the working
// tree. The result comes from the report that the tests write (see testProcess.mjs).
import { join } from 'node:path';
import { messageOf } from '../tools/say.mjs';
import { runInExtensionHost } from '../vscode/inside.mjs';

try {
  await runInExtensionHost(join('test', 'host', 'index.js'), { vsix: process.env['JETSTREAM_TEST_VSIX'] });
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}
