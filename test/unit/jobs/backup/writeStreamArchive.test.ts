import assert from 'node:assert/strict';
import { toStreamState } from '../../../../src/engine/nats/api/replies';
import type { Moment } from '../../../../src/engine/transfer/increment/spoolNewMessages';
import { writeStreamArchive } from '../../../../src/engine/transfer/increment/transferReadStream';
import type { ReadStreamTask } from '../../../../src/engine/transfer/threads/incrementTasks';

describe('writeStreamArchive', () => {
  it("declines an increment if the server's byte count has wrapped below zero", async () => {
    const task = { stream: 'S', parent: {}, consumers: [] } as unknown as ReadStreamTask;
    const moment = { state: toStreamState({ messages: 1, bytes: 2n ** 64n - 100n, last_seq: 1 }) } as Moment;
    await assert.rejects(
      writeStreamArchive(task, moment, 0, async function* () {}),
      /invalid size/,
    );
  });
});
