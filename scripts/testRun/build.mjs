import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../launch.mjs';
import { runProgramOrThrow } from '../tools/runProgram.mjs';
import { runTimed } from '../tools/say.mjs';

/** Compiles the source and the tests into `out`, and bundles the product into `dist`. The tests need both. */
export async function build() {
  removeStaleTests();
  const compiler = join(root, 'node_modules', '@typescript', 'native', 'bin', 'tsc');
  await runTimed('build', 'tsc -b and the bundle', () =>
    Promise.all([
      runProgramOrThrow(process.execPath, [compiler, '-b'], { cwd: root }),
      runProgramOrThrow(process.execPath, ['esbuild.mjs', '--production'], { cwd: root }),
    ]),
  );
}

/**
 * Deletes compiled tests whose source no longer exists. The compiler leaves them behind, and Mocha would keep running
 * them.
 */
function removeStaleTests() {
  const compiled = join(root, 'out', 'test');
  if (!existsSync(compiled)) return;
  for (const file of readdirSync(compiled, { recursive: true, encoding: 'utf8' })) {
    const source = join(root, 'test', file.replace(/\.js$/, '.ts'));
    if (file.endsWith('.test.js') && !existsSync(source)) rmSync(join(compiled, file));
  }
}
