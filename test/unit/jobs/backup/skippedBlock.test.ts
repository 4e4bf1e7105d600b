import assert from 'node:assert/strict';
import { BackupError } from '../../../../src/engine/errors';
import type { Snapshot } from '../../../../src/engine/jobs/backup/snapshot/completeSnapshot';
import { retakeUntilNoBlockIsSkipped } from '../../../../src/engine/jobs/backup/snapshot/skippedBlock';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';

describe('a snapshot that the server aborts at a block', () => {
  const removed = 'Could not read message block [10] index file: open : no such file or directory';
  const complete = { state: {}, summary: { messages: 0, lastSeq: 0n } } as Snapshot;
  let discarded: number;

  function retakeAfter(...serverTexts: string[]): Promise<Snapshot> {
    discarded = 0;
    const takeSnapshot = () => {
      const text = serverTexts.shift();
      return text === undefined
        ? Promise.resolve(complete)
        : Promise.reject(new BackupError('archiveTruncated', text, { serverText: text }));
    };
    return retakeUntilNoBlockIsSkipped('ORDERS', takeSnapshot, {
      api: {} as JetStreamApi,
      discard: () => Promise.resolve(void (discarded += 1)),
      log: () => undefined,
      signal: new AbortController().signal,
    });
  }

  it('is discarded and taken again if the stream has removed that block', async () => {
    assert.equal(await retakeAfter(removed, removed, removed), complete);
    assert.equal(discarded, 3);
  });

  it('fails with the cause after four attempts', async () => {
    await assert.rejects(retakeAfter(removed, removed, removed, removed), /ORDERS was not backed up.*less busy/);
  });

  it("fails at once if the block's file is missing", async () => {
    await assert.rejects(retakeAfter(removed.replace('open ', 'open /data/10.idx')), /10\.idx/);
  });
});
