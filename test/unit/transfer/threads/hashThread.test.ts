import assert from 'node:assert/strict';
import { createHash, randomBytes, randomFillSync } from 'node:crypto';
import { once } from 'node:events';
import type { Worker } from 'node:worker_threads';
import { createThreadedHash } from '../../../../src/engine/transfer/threads/hashThread';
import { workerFile } from '../../../support/engine/engineRun';

describe('SHA-256 on a separate thread @full', () => {
  it("computes the correct hash if the caller reuses its buffer and the input exceeds the ring's capacity", async () => {
    const hash = await createThreadedHash(workerFile);
    const expected = createHash('sha256');
    const bytes = randomBytes(1_000_003);
    for (let piece = 0; piece < 20; piece++) {
      expected.update(randomFillSync(bytes));
      hash.update(bytes);
    }
    assert.equal(await hash.digest().finally(() => hash.dispose()), expected.digest('hex'));
  });

  it('fails if the thread cannot start', async () => {
    await assert.rejects(createThreadedHash(`${workerFile}.gone`), {
      code: 'internal',
      message: /thread that processes/,
    });
  });

  it('fails if the thread exits without a result', async () => {
    const started = once(process, 'worker') as Promise<[Worker]>;
    const hash = await createThreadedHash(workerFile);
    await (await started)[0].terminate();
    await assert.rejects(hash.digest(), { code: 'internal', message: /thread that processes/ });
  });
});
