import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { openArchiveFile } from '../../../../src/engine/backupSet/write/openArchiveFile';
import { useTempDir } from '../../../support/disk/tempDir';

describe('openArchiveFile', () => {
  const temp = useTempDir();

  it('writes synchronously, hashes while writing, and names the file after its format', async () => {
    const archive = await openArchiveFile(temp());
    const slice = Buffer.from('first');
    archive.write(slice);
    slice.fill(0);
    archive.write(Buffer.from(' second'));
    const [partial = ''] = readdirSync(temp());
    assert.equal(readFileSync(temp(partial), 'utf8'), 'first second');
    assert.equal(archive.bytes, 12);
    const sha256 = createHash('sha256').update('first second').digest('hex');
    assert.deepEqual(await archive.finish('v2'), { name: 'stream.arc.s2', size: 12, sha256 });
    assert.deepEqual(readdirSync(temp()), ['stream.arc.s2']);
    archive.abort();
    assert.deepEqual(readdirSync(temp()), ['stream.arc.s2']);
  });

  it('finishes an archive while an earlier attempt still has its partial file open', async function () {
    // Windows lists a deleted file until its last handle is closed.
    if (process.platform === 'win32') this.skip();
    const earlierAttempt = await openArchiveFile(temp());
    earlierAttempt.write(Buffer.from('late'));
    const archive = await openArchiveFile(temp());
    archive.write(Buffer.from('x'));
    await archive.finish('v1');
    assert.deepEqual(readdirSync(temp()), ['stream.tar.s2']);
    earlierAttempt.abort();
    assert.deepEqual(readdirSync(temp()), ['stream.tar.s2']);
  });

  it('leaves no file after abort', async () => {
    const archive = await openArchiveFile(temp());
    archive.write(Buffer.from('x'));
    archive.abort();
    archive.abort();
    assert.deepEqual(readdirSync(temp()), []);
    assert.throws(() => archive.write(Buffer.from('x')), { code: 'internal' });
  });

  it('does not write a second archive if one already exists', async () => {
    writeFileSync(temp('stream.arc.s2'), 'first');
    const archive = await openArchiveFile(temp());
    archive.write(Buffer.from('second'));
    await assert.rejects(archive.finish('v1'), { code: 'fileAccess' });
    archive.abort();
    assert.deepEqual(readdirSync(temp()), ['stream.arc.s2']);
    assert.equal(readFileSync(temp('stream.arc.s2'), 'utf8'), 'first');
  });

  it('fails with an error that names the folder if the folder does not exist', async () => {
    await assert.rejects(
      openArchiveFile(temp('gone')),
      (error: Error & { code: string }) => error.code === 'fileAccess' && error.message.includes(temp('gone')),
    );
  });
});
