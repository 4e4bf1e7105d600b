import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { KeptText } from '../../../src/extension/services/documents/keptText';

describe('text that persists across windows', () => {
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'kept-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  it('stores the last text written and creates its folder', async () => {
    const path = join(folder, 'storage', 'drafts.json');
    const kept = new KeptText(path, assert.ifError);
    assert.equal(kept.read(), undefined);
    for (const text of ['first', 'second', 'third']) kept.write(text);
    await kept.written();
    assert.equal(readFileSync(path, 'utf8'), 'third');
    assert.equal(new KeptText(path, assert.ifError).read(), 'third');
  });

  it('reports a failed write and tries again on the next write', async () => {
    const [blocked, lost] = [join(folder, 'storage'), [] as unknown[]];
    writeFileSync(blocked, '');
    const kept = new KeptText(join(blocked, 'drafts.json'), (error) => lost.push(error));
    kept.write('first');
    await kept.written();
    assert.equal(lost.length, 1);
    rmSync(blocked);
    kept.write('second');
    await kept.written();
    assert.deepEqual([kept.read(), lost.length], ['second', 1]);
  });
});
