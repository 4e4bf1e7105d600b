import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, renameSync, type Stats } from 'node:fs';
import { dirname, join } from 'node:path';
import { ContextStore } from '../../../src/engine/contexts/contextStore';
import { isRenameTargetTaken } from '../../../src/engine/disk/replaceFile';
import { resolveRenameTarget } from '../../../src/engine/jobs/sets/findSetNameProblem';
import {
  imitateCaseInsensitiveVolume,
  wrapFileFunction,
  restoreFileFunctions,
} from '../../support/disk/imitateVolumes';
import { useTempDir } from '../../support/disk/tempDir';
import { skipUnderWine } from '../../support/skipUnderWine';
import { buildManifestContent, startSampleSet } from '../backupSet/sampleSet';

describe('renaming on other file systems', () => {
  const temp = useTempDir();
  afterEach(restoreFileFunctions);

  async function createStore(...names: string[]): Promise<ContextStore> {
    const store = new ContextStore(temp());
    for (const name of names) await store.save(name, { description: name });
    return store;
  }

  async function createNamedSet(name: string): Promise<string> {
    const writer = await startSampleSet(temp(), []);
    const set = await writer.finish(buildManifestContent([]));
    renameSync(set, join(dirname(set), name));
    return join(dirname(set), name);
  }

  it("allows changing the case of a file's name on a case-insensitive volume", async function () {
    skipUnderWine(this, 'renaming to another case');
    imitateCaseInsensitiveVolume(temp());
    const store = await createStore('prod');
    assert.equal(await isRenameTargetTaken(store.folder, 'prod.json', 'PROD.json'), false);
  });

  it('never overwrites another file on a case-insensitive volume', async () => {
    imitateCaseInsensitiveVolume(temp());
    const store = await createStore('prod', 'test', 'maße', 'masse');
    assert.equal(await isRenameTargetTaken(store.folder, 'prod.json', 'TEST.json'), true);
    assert.equal(await isRenameTargetTaken(store.folder, 'maße.json', 'MASSE.json'), true);
  });

  it('never overwrites a file that differs only in case on a case-sensitive volume', async function () {
    const store = await createStore('prod', 'PROD');
    if (readdirSync(store.folder).length === 1) this.skip();
    assert.equal(await isRenameTargetTaken(store.folder, 'prod.json', 'PROD.json'), true);
  });

  it("changes the case of a set's name if each spelling has its own inode, as on exFAT through FUSE", async () => {
    const set = await createNamedSet('kept');
    let ino = 0;
    wrapFileFunction(
      'lstat',
      (lstat) => async (path) => Object.assign((await lstat(path.replace(/KEPT$/, 'kept'))) as Stats, { ino: ++ino }),
    );
    assert.equal(await resolveRenameTarget(set, 'KEPT'), join(dirname(set), 'KEPT'));
  });

  it("rejects another folder's name for a set if their 64-bit inodes round to the same number", async () => {
    const set = await createNamedSet('kept');
    mkdirSync(join(dirname(set), 'other'));
    wrapFileFunction('lstat', (lstat) => async (path) => Object.assign((await lstat(path)) as Stats, { ino: 2 ** 60 }));
    await assert.rejects(resolveRenameTarget(set, 'other'), { message: /already exists/ });
  });
});
