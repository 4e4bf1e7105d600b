import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { MessageRecord, type MessageFields } from '../../../../src/engine/archive/messages/messageSource';
import { readFileIdentity } from '../../../../src/engine/disk/archiveFile';
import { hashLiveStream, reuseMerge } from '../../../../src/engine/transfer/reuseMerge';
import type { IndexedArchive } from '../../../../src/engine/transfer/threads/mergedArchive';
import type { MergeTask } from '../../../../src/engine/transfer/threads/mergeTask';
import { useTempDir } from '../../../support/disk/tempDir';

describe('reuseMerge, if the statistics of the live stream are unchanged', () => {
  const temp = useTempDir();
  const archive = { summary: { format: 'v2', messages: 1 }, identity: { size: 1 } } as IndexedArchive;
  const a = Buffer.from('a');
  const b = Buffer.from('b');
  const liveWith = (changes: Partial<MessageFields>) => {
    const message = MessageRecord.from({ seq: 1n, nanoseconds: 1n, subject: a, headers: a, body: a, ...changes });
    return {
      config: { name: 'ORDERS' },
      lastSeq: 2,
      endTime: 2,
      archive,
      consumers: [],
      read: () => Readable.from([[message]]),
    };
  };
  const isReused = async (changes: Partial<MessageFields>, backup = archive) => {
    const path = temp('planned');
    writeFileSync(path, 'archive');
    const task = { path: temp('uploaded'), live: {}, backup: { verified: archive } } as MergeTask;
    const basis = { ...(await hashLiveStream(task, liveWith({}))), nextExpiry: Infinity };
    const earlier = { path, basis, identity: await readFileIdentity(path) };
    const result = await reuseMerge({ ...task, earlier }, backup, liveWith(changes));
    assert.deepEqual([existsSync(path), existsSync(task.path)], [false, result]);
    return result;
  };

  it('moves the archive if the messages are equal', async () => assert.equal(await isReused({}), true));

  it('removes the archive if the backup is another file', async () =>
    assert.equal(await isReused({}, { ...archive, identity: { ...archive.identity, size: 2 } }), false));

  for (const [field, value] of Object.entries({ seq: 2n, nanoseconds: 2n, subject: b, headers: b, body: b }))
    it(`removes the archive if a message differs in its ${field}`, async () =>
      assert.equal(await isReused({ [field]: value }), false));
});
