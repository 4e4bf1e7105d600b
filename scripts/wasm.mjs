// npm run wasm: compiles assembly/ and writes the result into src/engine, so that builds and tests do not need the
// compiler. The compiler is fetched from npm on demand, because it is a hundred times larger than the code that it
// compiles.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formatText } from './tools/formatText.mjs';
import { root } from './launch.mjs';
import { runProgramOrThrow } from './tools/runProgram.mjs';
import { messageOf, logStatus } from './tools/say.mjs';
import { sourceHash } from './tools/wasmSource.mjs';

const compiler = 'assemblyscript@0.28.20';
const target = join(root, 'src', 'engine', 'archive', 'bytes', 'wasmCode.ts');
/** Number of 64 KiB memory pages needed for the layout in `assembly/layout.ts`. */
const memoryPages = 640;

const folder = mkdtempSync(join(tmpdir(), 'wasm-'));
try {
  const file = join(folder, 'code.wasm');
  const options = [
    '-O3',
    '--runtime',
    'stub',
    '--noAssert',
    '--enable',
    'simd',
    '--initialMemory',
    String(memoryPages),
  ];
  const compilerArgs = [
    'exec',
    '--yes',
    `--package=${compiler}`,
    '--',
    'asc',
    'assembly/index.ts',
    '-o',
    file,
    ...options,
  ];
  await runProgramOrThrow('npm', compilerArgs, { cwd: root });
  const text = `// Written by \`npm run wasm\` from assembly/. Do not edit.

    /** SHA-256 of that source. */
    export const wasmSource = '${sourceHash()}';

    /** The module, in base64. */
    export const wasmCode = '${readFileSync(file).toString('base64')}';`;
  writeFileSync(target, await formatText(target, text));
  logStatus(target, 'written');
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
} finally {
  rmSync(folder, { recursive: true });
}
