import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../launch.mjs';
import { runProgramOrThrow } from '../tools/runProgram.mjs';

/**
 * Lists the full titles of the tests in a folder under out/test. Titles are generated at runtime, so one process loads
 * all the files without running any test.
 * @param {string} name
 * @returns {Promise<{ fullTitle: string, file: string }[]>} Each title with the absolute path of its file.
 */
export async function listTests(name) {
  const folder = mkdtempSync(join(tmpdir(), 'titles-'));
  try {
    const listFile = join(folder, 'tests.json');
    const mocha = [join(root, 'node_modules', 'mocha', 'bin', 'mocha.js'), '--no-config', '--dry-run'];
    const reporter = ['--reporter', 'json', '--reporter-option', `output=${listFile}`];
    const files = join('out', 'test', name, '**', '*.test.js');
    await runProgramOrThrow(process.execPath, [...mocha, ...reporter, files], { cwd: root });
    return JSON.parse(readFileSync(listFile, 'utf8')).tests;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
