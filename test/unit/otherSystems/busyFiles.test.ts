import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import timers from 'node:timers/promises';
import { withReadLock } from '../../../src/engine/backupSet/location/locationOf';
import { moveIntoPlace } from '../../../src/engine/backupSet/write/moveIntoPlace';
import { VerificationLog } from '../../../src/engine/catalog/logs/verificationLog';
import { acquireLock } from '../../../src/engine/disk/lock';
import { replaceFile } from '../../../src/engine/disk/replaceFile';
import { deleteSet } from '../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { copySet } from '../../../src/engine/jobs/sets/copySet/copySet';
import { removeLeftovers } from '../../../src/engine/jobs/sets/removeLeftovers';
import { wrapFileFunction, restoreFileFunctions } from '../../support/disk/imitateVolumes';
import { useTempDir } from '../../support/disk/tempDir';
import { createContext, finishRun } from '../../support/engine/engineRun';
import { createSystemError } from '../../support/faults/injectFault';
import { buildManifestContent, startSampleSet, writeStreamData } from '../backupSet/sampleSet';

const neverAborted = new AbortController().signal;

describe('files that a virus scanner has open', () => {
  const temp = useTempDir();
  const realPlatform = process.platform;
  const setPlatform = (value: NodeJS.Platform) => Object.defineProperty(process, 'platform', { value });
  /** Sum of the delays between attempts, which pass immediately. */
  let waitedMs = 0;

  beforeEach(() => {
    waitedMs = 0;
    setPlatform('win32');
    mock.method(timers, 'setTimeout', (ms: number) => Promise.resolve(void (waitedMs += ms)));
  });
  afterEach(() => {
    setPlatform(realPlatform);
    mock.reset();
    restoreFileFunctions();
  });

  /** Makes renaming or deleting each path fail for a time after the first attempt. */
  function holdFiles(holdMs = 10_000, code = 'EPERM'): void {
    const firstAttempts = new Map<string, number>();
    for (const name of ['rename', 'rm'] as const) {
      wrapFileFunction(name, (original) => (path, ...rest) => {
        const since = firstAttempts.get(path) ?? waitedMs;
        firstAttempts.set(path, since);
        return waitedMs - since < holdMs ? Promise.reject(createSystemError(code, name)) : original(path, ...rest);
      });
    }
  }

  async function createSet(): Promise<string> {
    const writer = await startSampleSet(temp('backups'), ['A']);
    await writeStreamData(writer, 'A');
    return await writer.finish(buildManifestContent(['A']));
  }

  it('replaces a file that is held for 10 seconds', async () => {
    holdFiles();
    await replaceFile(temp('file'), 'new');
    assert.equal(readFileSync(temp('file'), 'utf8'), 'new');
  });

  for (const [platform, code, expectedMs] of [
    ['win32', 'EBUSY', 15_000],
    ['win32', 'ENOSPC', 0],
    ['linux', 'EBUSY', 0],
  ] as const) {
    it(`fails after ${expectedMs} ms if a rename keeps failing with ${code} on ${platform}`, async () => {
      setPlatform(platform);
      wrapFileFunction('rename', () => () => Promise.reject(createSystemError(code, 'rename')));
      await assert.rejects(replaceFile(temp('file'), 'new'));
      assert.equal(waitedMs, expectedMs);
    });
  }

  it('finishes a set', async () => {
    holdFiles();
    assert.ok(!existsSync(join(await createSet(), 'owner.json')));
  });

  it('finishes a copy', async () => {
    const source = await createSet();
    holdFiles();
    const { result } = await finishRun((ctx) => copySet({ source, target: temp('copies') }, ctx));
    assert.deepEqual(readdirSync(result.directory), readdirSync(source));
  });

  it('deletes a set', async () => {
    const set = await createSet();
    holdFiles();
    await deleteSet(set);
    assert.deepEqual(readdirSync(temp('backups', 'local')), []);
  });

  it('removes the leftovers of a killed run', async () => {
    const partial = temp('2026-11-23T12-00-00Z.partial-01234567');
    mkdirSync(partial);
    utimesSync(partial, 1000, 1000);
    holdFiles();
    await removeLeftovers(temp(), createContext());
    assert.deepEqual(readdirSync(temp()), []);
  });

  it('moves the verification results of a renamed set', async () => {
    const log = new VerificationLog();
    await log.record(temp('old'), [{ file: 'a', problem: 'damaged' }]);
    holdFiles();
    await log.move(temp('old'), temp('new'));
    assert.equal((await log.read(temp('new'))).length, 1);
  });

  it('releases a lock', async () => {
    const release = await acquireLock(temp('lock'), neverAborted, () => undefined);
    holdFiles();
    await release();
    assert.deepEqual(readdirSync(temp()), []);
  });

  it('releases a read lock', async () => {
    const set = await createSet();
    await withReadLock(set, () => Promise.resolve(holdFiles(1000)));
    assert.equal(readdirSync(temp('backups', 'local')).length, 1);
  });

  it('takes the next name if another run takes the name of a set, which Windows also reports as EPERM', async () => {
    mkdirSync(temp('partial'));
    wrapFileFunction('rename', (rename) => (from, to) => {
      if (to !== temp('set')) return rename(from, to);
      writeFileSync(temp('set'), '');
      return Promise.reject(createSystemError('EPERM', 'rename'));
    });
    assert.equal(await moveIntoPlace(temp('partial'), temp('set')), temp('set-2'));
  });
});
