import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, join, parse } from 'node:path';
import { findUndoFolder } from '../../../src/engine/backupSet/configuration/findUndoFolder';
import { detectSetChanges } from '../../../src/engine/backupSet/check/detectSetChanges';
import { withReadLock } from '../../../src/engine/backupSet/location/locationOf';
import { identifySource } from '../../../src/engine/backupSet/manifest/identifySource';
import { readConfigurations } from '../../../src/engine/backupSet/sources/readConfigurations';
import { VerificationLog } from '../../../src/engine/catalog/logs/verificationLog';
import { assertInsideFolder } from '../../../src/engine/disk/resolveLinks';
import { deleteSet } from '../../../src/engine/jobs/sets/prune/assessSetDeletion';
import { copySet } from '../../../src/engine/jobs/sets/copySet/copySet';
import { resolveRenameTarget } from '../../../src/engine/jobs/sets/findSetNameProblem';
import { isWithin } from '../../../src/engine/storage/address';
import { imitateDriveRoot, wrapFileFunction, restoreFileFunctions } from '../../support/disk/imitateVolumes';
import { useTempDir } from '../../support/disk/tempDir';
import { finishRun } from '../../support/engine/engineRun';
import { createSystemError } from '../../support/faults/injectFault';
import { buildManifestContent, startSampleSet, writeStreamData } from '../backupSet/sampleSet';

describe('the root of a drive', () => {
  const temp = useTempDir();
  const rootOfTemp = () => parse(temp()).root;

  it('contains the files of that drive', async () => {
    writeFileSync(temp('file'), '');
    await assertInsideFolder(rootOfTemp(), temp('file'));
    assert.ok(isWithin(temp('file'), rootOfTemp()));
  });

  it('does not make a folder contain a sibling whose name starts alike', async () => {
    mkdirSync(temp('set'));
    writeFileSync(temp('set-2'), '');
    await assert.rejects(assertInsideFolder(temp('set'), temp('set-2')), { code: 'archiveMismatch' });
    assert.ok(!isWithin(temp('set-2'), temp('set')));
    assert.ok(!isWithin('s3://bucket/set-2', 's3://bucket/set'));
    assert.ok(isWithin('s3://bucket/set/data', 's3://bucket/set'));
  });

  it('gets the undo folder if it is the workspace folder of the source', async () => {
    const roots = [
      { path: temp('other'), backupFolder: temp('other', 'backups') },
      { path: rootOfTemp(), backupFolder: temp('backups') },
    ];
    assert.equal(await findUndoFolder('prod', [temp('a.json')], roots), temp('backups', 'prod', 'undo'));
  });
});

describe('a backup set at the root of a drive', () => {
  const temp = useTempDir();
  let original = '';
  let root = '';

  beforeEach(async () => {
    const writer = await startSampleSet(temp('backups'), ['A']);
    await writer.writeConfiguration('A', { name: 'A' }, []);
    await writeStreamData(writer, 'A');
    original = await writer.finish(buildManifestContent(['A']));
    cpSync(original, temp('drive'), { recursive: true });
    root = imitateDriveRoot(temp('drive'));
  });
  afterEach(restoreFileFunctions);

  it('is read as one backup', async () => {
    const { configurations } = await readConfigurations(root);
    assert.deepEqual(
      configurations.map(({ file }) => file),
      [join(root, 'config', 'stream_A.json')],
    );
  });

  it('is not reported as renamed', async () => {
    assert.deepEqual(Object.keys((await identifySource(root)).set ?? {}), ['path', 'context', 'started']);
  });

  it("is intact although the drive's system folder cannot be read", async () => {
    mkdirSync(temp('drive', 'System Volume Information'));
    restoreFileFunctions();
    wrapFileFunction(
      'opendir',
      (opendir) =>
        (path, ...rest) =>
          basename(path) === 'System Volume Information'
            ? Promise.reject(createSystemError('EPERM', 'opendir'))
            : opendir(path, ...rest),
    );
    const { problems, added } = await detectSetChanges(temp('drive'));
    assert.deepEqual([problems, added], [[], []]);
  });

  it('gets no read lock among its files', async () => {
    const names = await withReadLock(root, () => Promise.resolve(readdirSync(temp('drive'))));
    assert.deepEqual(names, readdirSync(original));
  });

  it('keeps a verification result without counting it as a change', async () => {
    const { stamp } = await detectSetChanges(root);
    await new VerificationLog().record(root, [{ file: 'manifest.json', problem: 'damaged' }]);
    await new VerificationLog().trim(root);
    assert.equal((await new VerificationLog().read(root, 'failures')).length, 1);
    assert.equal((await detectSetChanges(root)).stamp, stamp);
  });

  it('is copied under the name of its start time', async () => {
    const request = { source: root, target: temp('backups') };
    // The worker that copies files cannot see the imitated drive, so the name is taken from the refusal to overwrite.
    await assert.rejects(
      finishRun((ctx) => copySet(request, ctx)),
      (error: Error) => error.message.includes(`${original} already exists`),
    );
  });

  it('is neither deleted nor renamed', async () => {
    await assert.rejects(deleteSet(root), { message: /is the root of a drive/ });
    await assert.rejects(resolveRenameTarget(root, 'kept'), { message: /is the root of a drive/ });
  });
});
