import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { findUndoFolder } from '../../../../src/engine/backupSet/configuration/findUndoFolder';
import { useTempDir } from '../../../support/disk/tempDir';

describe('findUndoFolder', () => {
  const temp = useTempDir();
  const createRoot = (name: string) => ({ path: temp(name), backupFolder: temp(name, 'backups') });

  it('returns the undo folder next to the source files, whether or not they are in a workspace folder', async () => {
    const roots = [createRoot('first'), createRoot('second')];
    const undoFolder = temp('second', 'backups', 'prod', 'undo');
    for (const subpath of [
      'config',
      'config/stream_A.json',
      '2026-11-23T12-00-00Z/config',
      'undo/2026-11-23T12-00-00Z',
    ]) {
      const source = temp('second', 'backups', 'prod', subpath);
      assert.equal(await findUndoFolder('prod', [source], roots), undoFolder);
      assert.equal(await findUndoFolder('prod', [source], []), undoFolder);
    }
  });

  it('falls back to the workspace folder of the source files, then to a workspace folder with backups of the context', async () => {
    const roots = [createRoot('first'), createRoot('second')];
    const staging = temp('second', 'backups', 'staging', 'config');
    assert.equal(await findUndoFolder('prod', [staging], roots), temp('second', 'backups', 'prod', 'undo'));
    assert.equal(await findUndoFolder('prod', [], roots), temp('first', 'backups', 'prod', 'undo'));
    mkdirSync(temp('second', 'backups', 'prod'), { recursive: true });
    assert.equal(await findUndoFolder('prod', [], roots), temp('second', 'backups', 'prod', 'undo'));
  });

  it('skips unwritable locations and returns undefined if none is left', async () => {
    writeFileSync(temp('file'), '');
    const source = temp('file', 'prod', 'config');
    assert.equal(
      await findUndoFolder('prod', [source], [createRoot('first')]),
      temp('first', 'backups', 'prod', 'undo'),
    );
    assert.equal(await findUndoFolder('prod', [source], []), undefined);
  });
});
