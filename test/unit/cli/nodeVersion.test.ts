import assert from 'node:assert/strict';
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { useTempDir } from '../../support/disk/tempDir';

describe('the command-line tool on an old Node.js @full', () => {
  const temp = useTempDir();

  function runOn(version: string, ...args: string[]): SpawnSyncReturns<string> {
    writeFileSync(temp('version.js'), `Object.defineProperty(process.versions, 'node', { value: '${version}' });`);
    const main = require.resolve('../../../src/cli/main');
    return spawnSync(process.execPath, ['--require', temp('version.js'), main, ...args], { encoding: 'utf8' });
  }

  for (const version of ['20.20.2', '22.14.0']) {
    it(`names the required version on ${version}`, () => {
      const { status, stderr } = runOn(version, 'verify', temp('missing'));
      assert.equal(stderr, `Node.js ${version} is too old. Install Node.js 26 or later.\n`);
      assert.equal(status, 1);
    });
  }

  for (const version of ['22.15.0', '26.0.0']) {
    it(`reads the command line on ${version}`, () => {
      assert.match(runOn(version, 'verify', '--no-such-flag').stderr, /--no-such-flag/);
    });
  }
});
