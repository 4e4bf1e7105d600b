import assert from 'node:assert/strict';
import { InMemoryArchiveSink } from '../../../../src/engine/transfer/backup/backupReceiver';

describe('InMemoryArchiveSink', () => {
  it('copies chunks, so that their buffer can be reused', () => {
    const archive = new InMemoryArchiveSink('S', () => undefined);
    const chunk = Buffer.alloc(3);
    for (const text of ['one', 'two']) {
      chunk.write(text);
      archive.chunk(chunk);
    }
    assert.equal(Buffer.from(archive.toBytes()).toString(), 'onetwo');
  });
});
