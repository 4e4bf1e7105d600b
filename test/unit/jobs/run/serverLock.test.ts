import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { ServerLock } from '../../../../src/engine/jobs/server/serverLock';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { useTempDir } from '../../../support/disk/tempDir';
import { createContext, finishRun } from '../../../support/engine/engineRun';

const api = {
  requiresExclusiveRestore: true,
  connection: { info: { serverId: 'ID', serverName: 'n1' }, settings: { apiPrefix: '$JS.API' } },
} as unknown as JetStreamApi;

describe('the server lock without a usable cache folder', () => {
  const temp = useTempDir();

  it('runs the work of every operation, and warns only in the first', async () => {
    writeFileSync(temp('file'), '');
    const run = () =>
      finishRun((ctx) =>
        new ServerLock(api, ctx, temp('file', 'turns')).runLocked('A run', assert.fail, () => Promise.resolve('done')),
      );
    const first = await run();
    const second = await run();
    assert.deepEqual([first.result, first.messages.length, second.result, second.messages], ['done', 1, 'done', []]);
    assert.match(first.messages[0] ?? '', /\. To enable the lock, set XDG_CACHE_HOME to a writable folder\.$/);
  });
});

describe('the server lock', () => {
  const temp = useTempDir();

  it('passes over a task that ended while it was waiting', async () => {
    const lock = new ServerLock(api, createContext(), temp('turns'));
    const failed = lock.createHandle('A failed upload', assert.fail);
    await lock.runLocked('The first upload', assert.fail, () => {
      void failed.acquire();
      return failed.release();
    });
    assert.equal(await lock.runLocked('The next upload', assert.fail, () => Promise.resolve('done')), 'done');
  });
});
