import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PersistentText } from '../../../src/extension/services/documents/persistentText';

describe('text that persists across windows', () => {
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'kept-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  it('stores the last text written and creates its folder', async () => {
    const path = join(folder, 'storage', 'drafts.json');
    const persistentText = new PersistentText(path, assert.ifError);
    assert.equal(persistentText.read(), undefined);
    for (const text of ['first', 'second', 'third']) persistentText.write(text);
    await persistentText.waitUntilWritten();
    assert.equal(readFileSync(path, 'utf8'), 'third');
    assert.equal(new PersistentText(path, assert.ifError).read(), 'third');
  });

  it('reports a failed write and tries again on the next write', async () => {
    const blocked = join(folder, 'storage');
    const errors = [] as unknown[];
    writeFileSync(blocked, '');
    const persistentText = new PersistentText(join(blocked, 'drafts.json'), (error) => errors.push(error));
    persistentText.write('first');
    await persistentText.waitUntilWritten();
    assert.equal(errors.length, 1);
    rmSync(blocked);
    persistentText.write('second');
    await persistentText.waitUntilWritten();
    assert.deepEqual([persistentText.read(), errors.length], ['second', 1]);
  });
});
