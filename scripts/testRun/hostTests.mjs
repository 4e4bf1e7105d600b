// Runs test/host in a real VS Code. If given the path of a VSIX, installs and tests that file instead of the working
// tree. The result comes from the files that the tests write (see testProcess.mjs).
import { join } from 'node:path';
import { messageOf } from '../tools/say.mjs';
import { runInExtensionHost } from '../vscode/inside.mjs';

try {
  await runInExtensionHost(join('test', 'host', 'index.js'), { vsix: process.argv[2] });
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}
