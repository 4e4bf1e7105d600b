// Bundles the extension, its webviews, the command-line tool and their worker. With --boundaries, it bundles the engine
// with only Node's built-in modules as externals, so any runtime import of vscode under src/engine fails to resolve.
// That mode also checks which code is loaded at activation and on the main thread.
import { build, context, transform } from 'esbuild';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { assertBindable, bindImports } from './scripts/bundle/bindImports.mjs';
import { assertLazyLoading, findActivationOutputs, findReachableOutputs } from './scripts/bundle/bundleGraph.mjs';
import { packChunks } from './scripts/bundle/packChunks.mjs';
import { formatThirdPartyNotices } from './scripts/bundle/thirdPartyNotices.mjs';

const flags = new Set(process.argv.slice(2));
const production = flags.has('--production');

/** @type {import('esbuild').TransformOptions & import('esbuild').BuildOptions} */
const output = {
  platform: 'node',
  // The oldest VS Code version that engines.vscode allows runs extensions on Node 22.
  target: 'node22',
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
 * Replaces the parts of the NATS client that the engine never calls with empty modules. The client is CommonJS, so
 * tree shaking would keep them. The engine has its own JetStream API in nats/api. Also defers loading the NKey library
 * until a connection uses a seed, which saves each thread about 10 ms.
 * @type {import('esbuild').Plugin}
 */
const trimNatsClient = {
  name: 'trim the NATS client',
  setup({ onLoad }) {
    const filter = /node_modules[\\/]nats[\\/]lib[\\/](jetstream[\\/]|nats-base-client[\\/](bench|service))/;
    onLoad({ filter }, () => ({ contents: 'module.exports = {};' }));
    onLoad({ filter: /node_modules[\\/]nats[\\/]lib[\\/]nats-base-client[\\/]nkeys\.js$/ }, () => ({
      contents: "module.exports = { __esModule: true, get nkeys() { return require('nkeys.js'); } };",
    }));
  },
};

/**
 * Build options for the extension, the command-line tool and their worker, which share chunks. Code that is reached only
 * through `import()` goes into a separate chunk, so each thread loads only what its role needs. esbuild can split only
 * ES modules, but VS Code loads CommonJS, so each chunk is converted afterward.
 * @type {import('esbuild').BuildOptions}
 */
const programs = {
  ...shared,
  entryPoints: { extension: 'src/extension/extension.ts', cli: 'src/cli/main.ts', worker: 'src/engine/worker.ts' },
  external: ['vscode'],
  format: 'esm',
  splitting: true,
  metafile: true,
  write: false,
  plugins: [trimNatsClient, { name: 'pieces as CommonJS', setup: ({ onEnd }) => onEnd(writePieces) }],
};

/**
 * Returns the outputs that a program can load. esbuild also emits a chunk for an `import()` in code that it removed.
 * @param {import('esbuild').Metafile | undefined} metafile
 */
function findUsedOutputs(metafile) {
  return findReachableOutputs(metafile?.outputs ?? {}, ['dist/extension.js', 'dist/cli.js', 'dist/worker.js']);
}

/** @param {import('esbuild').BuildResult} result */
async function writePieces({ outputFiles = [], metafile }) {
  const used = findUsedOutputs(metafile);
  const pieces = outputFiles.filter(({ path }) => used.has(`dist/${basename(path)}`));
  const outputs = metafile?.outputs ?? {};
  assertBindable(outputs, new Map(pieces.map(({ path, text }) => [`dist/${basename(path)}`, text])));
  const files = new Map(await Promise.all(pieces.map(({ path, text }) => toCommonJs(basename(path), text))));
  // The tool starts its first thread before it reads the pack.
  const atToolStart = findReachableOutputs(outputs, ['dist/cli.js'], false);
  const packable = [...findActivationOutputs(outputs).keys()].filter((path) => !atToolStart.has(path));
  await mkdir('dist', { recursive: true });
  // Packing would invalidate the source maps of a development build.
  for (const [name, code] of production ? packChunks(files, new Set(packable.map((path) => basename(path)))) : files) {
    if (production) assertAscii(name, code);
    await writeFile(`dist/${name}`, code, { mode: name === 'cli.js' ? 0o777 : 0o666 });
  }
}

/**
 * @param {string} name
 * @param {string} text
 * @returns {Promise<[string, string]>}
 */
async function toCommonJs(name, text) {
  const sourcemap = production ? false : 'inline';
  const banner = name === 'cli.js' ? '#!/usr/bin/env node' : '';
  // Disabling dynamic imports turns each `import()` into a lazy require().
  const { code } = await transform(bindImports(text), {
    ...output,
    sourcemap,
    banner,
    supported: { 'dynamic-import': false },
  });
  return [name, code];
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
 * Build options for the scripts of the webviews, one for each page.
 * @type {import('esbuild').BuildOptions}
 */
const webviews = {
  ...shared,
  entryPoints: ['backupHistory', 'recoveryMap', 'restoreReview'].map((page) => ({
    in: `src/webview/${page}/main.ts`,
    out: page,
  })),
  platform: 'browser',
  target: 'es2022',
  format: 'iife',
};

if (flags.has('--boundaries')) {
  await build({
    ...shared,
    entryPoints: ['src/engine/index.ts', 'src/engine/worker.ts', 'src/cli/main.ts'],
    write: false,
  });
  console.log('boundaries: the engine and the program bundle without vscode');
  const { metafile } = await build({ ...programs, plugins: [trimNatsClient] });
  assertLazyLoading(metafile?.outputs ?? {});
  console.log(
    'boundaries: the NATS client is loaded at the first connection, and the S3 and age libraries only by workers',
  );
} else if (flags.has('--watch')) {
  const contexts = await Promise.all([programs, webviews].map((options) => context({ ...options, logLevel: 'info' })));
  await Promise.all(contexts.map((each) => each.watch()));
} else {
  await rm('dist', { recursive: true, force: true });
  const [{ metafile }] = await Promise.all([build(programs), build(webviews)]);
  const inputs = [...findUsedOutputs(metafile).values()].flatMap((output) => Object.keys(output.inputs));
  await writeFile('dist/ThirdPartyNotices.txt', formatThirdPartyNotices(inputs));
}
