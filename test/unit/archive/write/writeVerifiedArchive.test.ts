import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { RewriteTask } from '../../../../src/engine/transfer/threads/rewriteTask';
import { transferVerify } from '../../../../src/engine/transfer/transferVerify';
import { writeVerifiedArchive } from '../../../../src/engine/transfer/writeVerifiedArchive';
import { useTempDir } from '../../../support/disk/tempDir';
import { workerFile } from '../../../support/engine/engineRun';
import { block, buildStreamMetaFiles, buildTar, createMessages, encodeS2, toBlockFile } from '../makeArchive';

const threads = {
  'in the calling thread': undefined,
  'on a separate thread': workerFile,
  'if its thread cannot start @full': `${workerFile}.missing`,
};

for (const [title, script] of Object.entries(threads)) {
  describe(`writeVerifiedArchive ${title}`, () => {
    const temp = useTempDir();
    const sent = { name: 'S' };
    let archive: Uint8Array;

    before(async () => {
      const messages = toBlockFile(1, await block('S', 1, createMessages(1, 3)));
      archive = encodeS2(buildTar([...(await buildStreamMetaFiles('S')), messages]));
    });

    function writeCopy(...parts: Uint8Array[]) {
      const task: RewriteTask = {
        kind: 'rewrite',
        archivePath: '',
        path: temp('copy'),
        stream: 'S',
        sent,
        changes: {},
      };
      return writeVerifiedArchive({ ...task, shouldHash: true }, script, (write) => {
        for (const part of parts) write(part);
        return Promise.resolve({});
      });
    }

    it('returns the same result as a verification of the file', async () => {
      const { copy } = await writeCopy(archive.subarray(0, 20), archive.subarray(20));
      const task = { kind: 'verify', archivePath: temp('copy'), stream: 'S', sent } as const;
      assert.deepEqual(copy, await transferVerify(task, () => undefined, new AbortController().signal));
      assert.equal(
        copy.sha256,
        createHash('sha256')
          .update(readFileSync(temp('copy')))
          .digest('hex'),
      );
    });

    const invalid = { code: 'internal', message: /^The backup of stream S is intact, but its rewritten archive is/ };

    it('rejects an incomplete copy without calling the backup damaged', async () => {
      await assert.rejects(writeCopy(archive.subarray(0, -1)), invalid);
    });

    it('rejects a copy that continues for more than a ring buffer after an invalid chunk', async () => {
      await assert.rejects(writeCopy(archive, Uint8Array.of(7, 0, 0, 0), randomBytes(9_000_000)), invalid);
    });
  });
}
