import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runProgram } from '../tools/runProgram.mjs';
import { levels } from './levels.mjs';

/** @typedef {import('./testProcess.mjs').FileResult} FileResult */

/**
 * The results of the full tier on one commit, with every attempt at each test file. There is one JSON file per test
 * file, so the results of shards can be copied into one folder.
 */
export class ResultStore {
  /**
   * @param {string} folder
   * @param {string} [vsix] Path of the VSIX under test. Each VSIX has its own results for the tests in VS Code.
   */
  constructor(folder, vsix) {
    this.folder = folder;
    this.vscodeFolder = vsix === undefined ? folder : join(folder, `vsix-${hashFile(vsix)}`);
  }

  /**
   * Returns the store of the checked-out commit, or undefined if the files differ from it or git is unavailable.
   * @param {string} repository
   * @param {string} [vsix]
   * @param {'full' | 'matrix'} [run] The whole matrix has its own results, because it runs more tests of each file.
   */
  static async ofCheckout(repository, vsix, run = 'full') {
    const status = await runProgram('git', ['status', '--porcelain'], { cwd: repository });
    if (status.code !== 0 || status.output !== '') return undefined;
    const { output: commit } = await runProgram('git', ['rev-parse', 'HEAD'], { cwd: repository });
    return new ResultStore(join(repository, 'test-results', run, commit.trim()), vsix);
  }

  /** @param {FileResult} result */
  add(result) {
    const path = this.pathOf(result.name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(`${path}.new`, JSON.stringify([...this.attemptsAt(result.name), result], null, 2));
    renameSync(`${path}.new`, path);
  }

  /**
   * Returns the result of the latest attempt at a file, if it passed.
   * @param {string} name
   */
  findPass(name) {
    const latest = this.attemptsAt(name).at(-1);
    return latest?.failures.length === 0 ? latest : undefined;
  }

  /**
   * Returns whether a file failed and then passed on the same code, which points to a race.
   * @param {string} name
   */
  isFlaky(name) {
    return this.findPass(name) !== undefined && this.attemptsAt(name).some(({ failures }) => failures.length > 0);
  }

  /**
   * @param {string} name
   * @returns {FileResult[]}
   */
  attemptsAt(name) {
    const path = this.pathOf(name);
    return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : [];
  }

  /** @param {string} name */
  pathOf(name) {
    const level = levels.find((each) => name.startsWith(`${each.name}/`));
    return join(level?.usesVscode ? this.vscodeFolder : this.folder, `${name}.json`);
  }
}

/** @param {string} path */
function hashFile(path) {
  return createHash('sha256').update(readFileSync(path)).digest('hex').slice(0, 16);
}
