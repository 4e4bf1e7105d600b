import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { build, type Plugin } from 'esbuild';
import { extract } from 'tar';
import type * as Engine from '../../src/engine';
import { repositoryRoot } from '../support/servers/tools';
import { adaptEngine, type BuiltEngine } from './adaptEngine';

type CommonOperation = 'backup' | 'backupConfiguration' | 'planConfiguration' | 'applyConfiguration';

/** The backup engine built from a release's commit. It is described with the types of the current engine. */
export interface Release {
  /** Abbreviated commit hash. */
  commit: string;
  engine: Pick<typeof Engine, CommonOperation> & Partial<typeof Engine>;
  toolVersion: string;
}

/** Replaces `snappyjs`, which is no longer installed. The first releases called it only to convert gzip archives. */
const omitSnappy: Plugin = {
  name: 'omit snappyjs',
  setup: (bundler) => {
    bundler.onResolve({ filter: /^snappyjs$/ }, ({ path }) => ({ path, namespace: 'omitted' }));
    bundler.onLoad({ filter: /^/, namespace: 'omitted' }, () => ({ contents: 'module.exports = {};' }));
  },
};

/** Exports a commit into an empty folder and bundles its engine with the packages installed in this checkout. */
export async function buildRelease(revision: string, folder: string): Promise<Release> {
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: repositoryRoot, encoding: 'utf8' });
  const commit = git('rev-parse', '--short=7', '--verify', `${revision}^{commit}`).trim();
  const file = join(folder, 'source.tar');
  const source = join(folder, 'source');
  const outdir = join(folder, 'dist');
  git('archive', '--output', file, commit, 'src', 'package.json', 'tsconfig.base.json');
  mkdirSync(source);
  await extract({ file, cwd: source });
  await build({
    entryPoints: ['index.ts', 'worker.ts'].map((name) => join(source, 'src', 'engine', name)),
    outdir,
    bundle: true,
    platform: 'node',
    format: 'cjs',
    mainFields: ['module', 'main'],
    nodePaths: [join(repositoryRoot, 'node_modules')],
    // Releases before 0.11.0 import these modules of tar 7.
    alias: { 'tar/header': 'tar/core/raw', 'tar/pax': 'tar/core/raw' },
    plugins: [omitSnappy],
    logLevel: 'warning',
  });
  const { version } = JSON.parse(readFileSync(join(source, 'package.json'), 'utf8')) as { version: string };
  const built = createRequire(__filename)(join(outdir, 'index.js')) as BuiltEngine;
  const engine = adaptEngine(built, join(outdir, 'worker.js')) as Release['engine'];
  return { commit, engine, toolVersion: version };
}
