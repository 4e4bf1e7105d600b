// Bundles the extension, the program and their worker. With --boundaries it bundles the engine alone with nothing external but Node's
// own modules: an import of vscode below src/engine, in any run-time form, then fails to resolve. It also looks at what is read
// when the extension is activated.
import { build, context, transform } from 'esbuild';
import { mkdir, rm, writeFile } from 'node:fs/promises';

const flags = new Set(process.argv.slice(2));
const production = flags.has('--production');

/** @type {import('esbuild').TransformOptions & import('esbuild').BuildOptions} */
const output = {
  platform: 'node',
  // The oldest VS Code of engines.vscode runs extensions on Node 20.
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
 * What only `import()` names is a file of its own, which is read when it is needed. esbuild splits nothing but ES modules, and VS
 * Code loads CommonJS, so each piece is translated. The engine is a piece that the extension and the program share.
 *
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
      // Then `import()` becomes a require() at that moment.
      const { code } = await transform(text, { ...output, sourcemap, supported: { 'dynamic-import': false } });
      if (production) assertAscii(path, code);
      await writeFile(path, code);
    }),
  );
}

/**
 * For one other character V8 decodes a whole file the slow way, and may keep it in two bytes each. esbuild escapes all but
 * those of regular expressions.
 * @param {string} path
 * @param {string} code
 */
function assertAscii(path, code) {
  const at = code.search(/\P{ASCII}/u);
  if (at >= 0) throw new Error(`${path}: write "${code[at]}" as an escape in ${code.slice(at - 20, at + 20)}`);
}

/**
 * In pieces of its own, of which a thread reads those of its role.
 *
 * @type {import('esbuild').BuildOptions}
 */
const worker = {
  ...extension,
  entryPoints: { worker: 'src/engine/worker.ts' },
  external: [],
  chunkNames: 'worker-[hash]',
};

/**
 * The client library is almost half of what activation would read.
 * @param {import('esbuild').Metafile} metafile
 */
function assertClientIsReadLater({ outputs }) {
  const entry = 'dist/extension.js';
  // What the entry names with `import()` is read at activation too.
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
  const contexts = await Promise.all([extension, worker].map((options) => context({ ...options, logLevel: 'info' })));
  await Promise.all(contexts.map((each) => each.watch()));
} else {
  await rm('dist', { recursive: true, force: true });
  await Promise.all([build(extension), build(worker)]);
}
