// Bundles the extension, its webviews, the command-line tool and their worker. With --boundaries, it bundles the engine
// with only Node's built-in modules as externals, so any runtime import of vscode under src/engine fails to resolve.
// That mode also checks which code is loaded when the extension activates.
import { build, context, transform } from 'esbuild';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { formatThirdPartyNotices } from './scripts/thirdPartyNotices.mjs';

const flags = new Set(process.argv.slice(2));
const production = flags.has('--production');

/** @type {import('esbuild').TransformOptions & import('esbuild').BuildOptions} */
const output = {
  platform: 'node',
  // The oldest VS Code version that engines.vscode allows runs extensions on Node 20.
  target: 'node20',
  format: 'cjs',
  minify: production,
  legalComments: 'none',
};

/** @type {import('esbuild').BuildOptions} */
const shared = {
  ...output,
  bundle: true,
  // Prefer ES modules: they tree-shake, and WASM helpers inline instead of looking for native builds.
  mainFields: ['module', 'main'],
  outdir: 'dist',
  logLevel: 'warning',
  sourcemap: production ? false : 'inline',
};

/**
 * Build options for the extension and the command-line tool. Code that is reached only through `import()` goes into a
 * separate chunk that loads on demand. esbuild can split only ES modules, but VS Code loads CommonJS, so each chunk is
 * converted afterward. The engine is a chunk that both entry points share.
 * @type {import('esbuild').BuildOptions}
 */
const extension = {
  ...shared,
  entryPoints: { extension: 'src/extension/extension.ts', cli: 'src/cli/main.ts' },
  external: ['vscode'],
  format: 'esm',
  splitting: true,
  metafile: true,
  write: false,
  plugins: [{ name: 'pieces as CommonJS', setup: ({ onEnd }) => onEnd(writePieces) }],
};

/** @param {import('esbuild').BuildResult} result */
async function writePieces({ outputFiles = [] }) {
  await mkdir('dist', { recursive: true });
  await Promise.all(
    outputFiles.map(async ({ path, text }) => {
      const sourcemap = production ? false : 'inline';
      const isProgram = basename(path) === 'cli.js';
      const banner = isProgram ? '#!/usr/bin/env node' : '';
      // Disabling dynamic imports turns each `import()` into a lazy require().
      const { code } = await transform(text, { ...output, sourcemap, banner, supported: { 'dynamic-import': false } });
      if (production) assertAscii(path, code);
      await writeFile(path, code, { mode: isProgram ? 0o777 : 0o666 });
    }),
  );
}

/**
 * Throws if the code contains a non-ASCII character. A single one makes V8 decode the whole file on its slow path and
 * possibly store it as two bytes per character. esbuild escapes such characters everywhere except in regular
 * expressions.
 * @param {string} path
 * @param {string} code
 */
function assertAscii(path, code) {
  const at = code.search(/\P{ASCII}/u);
  if (at >= 0) throw new Error(`${path}: write "${code[at]}" as an escape in ${code.slice(at - 20, at + 20)}`);
}

/**
 * Build options for the worker. It has its own chunks, and each thread loads only the ones for its role.
 * @type {import('esbuild').BuildOptions}
 */
const worker = {
  ...extension,
  entryPoints: { worker: 'src/engine/worker.ts' },
  external: [],
  chunkNames: 'worker-[hash]',
};

/**
 * Build options for the scripts of the webviews, one for each page.
 * @type {import('esbuild').BuildOptions}
 */
const webviews = {
  ...shared,
  entryPoints: { restoreReview: 'src/webview/restoreReview/main.ts' },
  platform: 'browser',
  target: 'es2022',
  format: 'iife',
};

/**
 * Throws if the NATS client library is loaded at activation, where it would make up almost half of the loaded code.
 * @param {import('esbuild').Metafile} metafile
 */
function assertClientIsReadLater({ outputs }) {
  const entry = 'dist/extension.js';
  // Chunks that the entry point loads with `import()` are also loaded at activation.
  const atActivation = new Set([entry, ...(outputs[entry]?.imports.map(({ path }) => path) ?? [])]);
  for (const path of atActivation) {
    const { imports = [], inputs = {} } = outputs[path] ?? {};
    for (const { kind, path: next } of imports) if (kind === 'import-statement') atActivation.add(next);
    const early = Object.keys(inputs).find((input) => input.includes('/nats/lib/src/'));
    if (early !== undefined) throw new Error(`${early} is read at activation: leave it to nats/connection/dial.ts`);
  }
}

if (flags.has('--boundaries')) {
  await build({
    ...shared,
    entryPoints: ['src/engine/index.ts', 'src/engine/worker.ts', 'src/cli/main.ts'],
    write: false,
  });
  console.log('boundaries: the engine and the program bundle without vscode');
  const { metafile } = await build({ ...extension, plugins: [] });
  assertClientIsReadLater(metafile);
  console.log('boundaries: the client library is read when a server is first connected to');
} else if (flags.has('--watch')) {
  const contexts = await Promise.all(
    [extension, worker, webviews].map((options) => context({ ...options, logLevel: 'info' })),
  );
  await Promise.all(contexts.map((each) => each.watch()));
} else {
  await rm('dist', { recursive: true, force: true });
  const results = await Promise.all([build(extension), build(worker), build(webviews)]);
  const inputs = results.flatMap(({ metafile }) => Object.keys(metafile?.inputs ?? {}));
  await writeFile('dist/ThirdPartyNotices.txt', formatThirdPartyNotices(inputs));
}
