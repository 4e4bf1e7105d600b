import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { runInNewContext } from 'node:vm';
import { build, type Plugin } from 'esbuild';
import type * as Binding from '../../../scripts/bundle/bindImports.mjs';
import { scriptModule } from '../../support/scriptModule';
import { skipUnderWine } from '../../support/skipUnderWine';

describe('imports between the chunks of the bundle', () => {
  let binding: typeof Binding;
  before(async function () {
    skipUnderWine(this, 'the Windows build of esbuild');
    binding = await scriptModule<typeof Binding>('bundle/bindImports.mjs');
  });

  /** Bundles two programs that share the module `shared`. */
  async function bundle(shared: string, minify: boolean, program = "import { value } from 'shared'; use(value);") {
    const sources: Plugin = {
      name: 'sources',
      setup(bundler) {
        bundler.onResolve({ filter: /^/ }, ({ path }) => ({ path, namespace: 'test' }));
        bundler.onLoad({ filter: /^/ }, ({ path }) => ({ contents: path === 'shared' ? shared : program }));
      },
    };
    const { metafile, outputFiles } = await build({
      entryPoints: ['one', 'other'],
      bundle: true,
      splitting: true,
      format: 'esm',
      outdir: 'dist',
      metafile: true,
      write: false,
      minify,
      plugins: [sources],
    });
    const codeByPath = new Map(outputFiles.map(({ path, text }) => [`dist/${basename(path)}`, text]));
    return { code: codeByPath.get('dist/one.js')!, check: () => binding.assertBindable(metafile.outputs, codeByPath) };
  }

  for (const minify of [false, true]) {
    describe(minify ? 'in a production build' : 'in a development build', () => {
      it('reads an import once, and keeps the code on its lines', async () => {
        const program = "import { value } from 'shared'; use(value); use(value);";
        const { code } = await bundle('export const value = {};', minify, program);
        const bound = binding.bindImports(code);
        let reads = 0;
        const used: unknown[] = [];
        runInNewContext(bound, {
          require: () => new Proxy({}, { get: () => ++reads }),
          use: (value: unknown) => used.push(value),
        });
        assert.deepEqual(used, [1, 1]);
        assert.equal(bound.split('\n').length, code.split('\n').length);
      });

      it('rejects an export that a function assigns', async () => {
        const { check } = await bundle('export let value = 0; setTimeout(() => value++);', minify);
        assert.throws(check, /assigns its export \w+ after it has loaded/);
      });

      it('rejects an export of a module that is initialized lazily', async () => {
        const program = "import { value } from 'shared'; use(value, () => require('shared'));";
        const { check } = await bundle('export const value = create();', minify, program);
        assert.throws(check, /assigns its export \w+ after it has loaded/);
      });

      it('accepts assignments during loading, to private variables and to shadowing ones', async () => {
        const shared = 'export let value; value = create(); let calls = 0; use((value) => (value += calls++));';
        assert.doesNotThrow((await bundle(shared, minify)).check);
      });
    });
  }

  it('rejects a cycle of chunks, unless it has a lazy import', () => {
    const check = (kind: 'import-statement' | 'dynamic-import') => {
      const empty = { bytes: 0, inputs: {}, exports: [] };
      const outputs = {
        one: { ...empty, imports: [{ path: 'other', kind: 'import-statement' as const }] },
        other: { ...empty, imports: [{ path: 'one', kind }] },
      };
      binding.assertBindable(outputs, new Map(Object.keys(outputs).map((path) => [path, ''])));
    };
    assert.throws(() => check('import-statement'), /one is part of a cycle of chunks/);
    assert.doesNotThrow(() => check('dynamic-import'));
  });
});
