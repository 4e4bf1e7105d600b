import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { FlushThread } from '../../../../src/engine/transfer/backup/flushThread';
import { SpoolThread } from '../../../../src/engine/transfer/backup/spoolThread';
import { useTempDir } from '../../../support/disk/tempDir';
import { workerFile } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { withFault } from '../../../support/faults/withFault';
import { buildV2Archive, encodeS2, createStateEntry } from '../../archive/makeArchive';

const mebibyte = 1024 * 1024;
/** Number of 1 MiB messages, enough to trigger a background flush. */
const messageCount = 65;

describe('background flushing of a large archive', () => {
  const folder = useTempDir();

  it('fails with the error of a background flush, which a later flush may not report again', async () => {
    const state = createStateEntry({
      messages: messageCount,
      bytes: messageCount * mebibyte,
      first_seq: 1,
      last_seq: messageCount,
    });
    const messages = Array.from({ length: messageCount }, (_, id) => ({
      name: 'a',
      seq: id + 1,
      body: 'x'.repeat(mebibyte),
    }));
    const bytes = encodeS2(buildV2Archive([state, ...messages]));
    const fault = { calls: ['fdatasyncSync'], place: folder(), nth: 1, effect: { fail: 'ENOSPC' } };
    await withFault(fault, async (wasFaultHit) => {
      const thread = new SpoolThread(workerFile);
      const order = { stream: 'BIG', folder: folder(), expectedBytes: bytes.length, key: undefined, shouldFlush: true };
      const spool = thread.begin(order, mebibyte, () => undefined);
      spool.write(bytes.subarray(0, -mebibyte / 2));
      await eventually(() => assert.ok(wasFaultHit()));
      spool.write(bytes.subarray(-mebibyte / 2));
      await assert.rejects(spool.finish({ config: { name: 'BIG' }, state: {} }), { code: 'diskFull' });
      await spool.abort();
      await thread.start().terminate();
    });
  });

  it('ends without hanging if the flush thread could not start', () => {
    const path = folder('archive');
    writeFileSync(path, '');
    const flushes = new FlushThread(folder('removed.js'));
    flushes.recordWrite(path, messageCount * mebibyte);
    flushes.end();
  });
});
