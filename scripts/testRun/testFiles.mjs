// The runner names a test file by its path under `test`, without the extension, as in `server/backup/archive`.
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { root } from '../launch.mjs';

/**
 * Returns the names of the test files of a level, in alphabetical order.
 * @param {string} level
 */
export function listTestFiles(level) {
  return readdirSync(join(root, 'test', level), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => `${level}/${file.slice(0, -'.test.ts'.length).replaceAll(sep, '/')}`)
    .sort();
}

/**
 * Returns whether the source of a file has the tag. Loading every file to read its titles would take seconds.
 * @param {string} name
 */
export function hasQuickTag(name) {
  return readFileSync(join(root, 'test', `${name}.test.ts`), 'utf8').includes('@quick');
}

/**
 * Returns the path of a compiled test file, relative to the repository.
 * @param {string} name
 */
export function compiledPathOf(name) {
  return join('out', 'test', `${name}.test.js`);
}

/** @param {string} path Absolute path of a compiled test file. */
export function testFileNameOf(path) {
  return relative(join(root, 'out', 'test'), path)
    .replace(/\.test\.js$/, '')
    .replaceAll(sep, '/');
}
