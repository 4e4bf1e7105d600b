import assert from 'node:assert/strict';
import { once } from 'node:events';
import { appendFileSync, writeFileSync } from 'node:fs';
import type { Worker } from 'node:worker_threads';
import type { VerifyTask } from '../../../../src/engine/transfer/threads/transferTasks';
import { WorkerPool } from '../../../../src/engine/transfer/threads/workerPool';
import type { TransferProgress } from '../../../../src/engine/progress';
import { WorkerThreads } from '../../../../src/engine/transfer/threads/workerThreads';
import { plainSettings, runtime } from '../../../support/engine/engineRun';
import { useTempDir } from '../../../support/disk/tempDir';
import { buildV2Archive, encodeS2, createStateEntry } from '../../archive/makeArchive';

const noop = () => undefined;
const mib = 1024 * 1024;

describe('WorkerPool @full', () => {
  const temp = useTempDir();
  let pool: WorkerPool;
  /** All worker threads created during the test. */
  let workers: Worker[];
  const collect = (worker: Worker) => void workers.push(worker);

  beforeEach(() => {
    workers = [];
    process.on('worker', collect);
    pool = new WorkerPool(runtime);
  });
  afterEach(async () => {
    process.off('worker', collect);
    await pool.dispose();
    await runtime.threads.takeSpare()?.terminate();
  });

  const task = (file: string): VerifyTask => ({ kind: 'verify', archivePath: temp(file), stream: 'S' });

  function createSmallTask(file: string, messages: number): VerifyTask {
    const entries = Array.from({ length: messages }, (_, index) => ({ name: 'a.b', seq: index + 1, body: 'body' }));
    const state = createStateEntry({ messages, first_seq: 1, last_seq: messages });
    writeFileSync(temp(file), encodeS2(buildV2Archive([state, ...entries])));
    return task(file);
  }

  /** Creates an archive so large that the first progress event occurs in the middle of the task. */
  function createLargeTask(): VerifyTask {
    const count = 40;
    const body = 'x'.repeat(mib);
    const entries = Array.from({ length: count }, (_, index) => ({ name: 'a.b', seq: index + 1, body }));
    writeFileSync(temp('large'), '');
    const archive = encodeS2(
      buildV2Archive([createStateEntry({ messages: count, first_seq: 1, last_seq: count }), ...entries]),
    );
    for (let at = 0; at < archive.length; at += 16 * mib)
      appendFileSync(temp('large'), archive.subarray(at, at + 16 * mib));
    return task('large');
  }

  it('runs consecutive tasks on one worker and reports their progress and results', async () => {
    for (const messages of [3, 5, 7]) {
      const progress: TransferProgress[] = [];
      const { summary, identity } = await pool.run(createSmallTask('a', messages), (each) => progress.push(each));
      assert.equal(summary.messages, messages);
      assert.equal(progress.at(-1)?.archiveBytes, identity.size);
    }
    assert.equal(workers.length, 1);
  });

  it('starts no more workers than there are concurrent tasks @full', async () => {
    const tasks = Array.from({ length: 3 }, (_, index) => createSmallTask(`file-${index}`, index + 1));
    for (let round = 0; round < 2; round += 1) {
      const results = await Promise.all(tasks.map((each) => pool.run(each, noop)));
      assert.deepEqual(
        results.map(({ summary }) => summary.messages),
        [1, 2, 3],
      );
    }
    assert.equal(workers.length, 3);
  });

  it("rejects with a failed task's error code and reuses the worker", async () => {
    writeFileSync(temp('empty'), '');
    await assert.rejects(pool.run(task('missing'), noop), { name: 'BackupError', code: 'fileAccess' });
    await assert.rejects(pool.run(task('empty'), noop), { name: 'BackupError', code: 'archiveTruncated' });
    assert.equal((await pool.run(createSmallTask('a', 2), noop)).summary.messages, 2);
    assert.equal(workers.length, 1);
  });

  it('cancels a running task and remains usable', async () => {
    const abort = new AbortController();
    const run = pool.run(createLargeTask(), () => abort.abort(), abort.signal);
    await assert.rejects(run, { code: 'cancelled', message: 'The verification of stream S was canceled.' });
    assert.equal((await pool.run(createSmallTask('a', 2), noop)).summary.messages, 2);
  });

  it('does not start a task that is already canceled', async () => {
    const abort = new AbortController();
    abort.abort();
    let progressEvents = 0;
    const count = () => (progressEvents += 1);
    await assert.rejects(pool.run(createSmallTask('a', 1), count, abort.signal), { code: 'cancelled' });
    assert.equal((await pool.run(createSmallTask('b', 2), noop)).summary.messages, 2);
    assert.equal(progressEvents, 0);
  });

  it('fails the task of a worker that dies and continues with a new worker', async () => {
    const run = pool.run(createLargeTask(), () => void workers[0]?.terminate());
    await assert.rejects(run, { code: 'internal', message: /worker exited before it finished/ });
    assert.equal((await pool.run(createSmallTask('a', 2), noop)).summary.messages, 2);
    assert.equal(workers.length, 2);
  });

  it('assigns no task to a worker that died while idle', async () => {
    await pool.run(createSmallTask('a', 1), noop);
    await workers[0]?.terminate();
    assert.equal((await pool.run(createSmallTask('a', 2), noop)).summary.messages, 2);
    assert.equal(workers.length, 2);
  });

  it('gives the spare thread to the first task and starts a new worker for a second concurrent task @full', async () => {
    runtime.threads.prepare('verify');
    runtime.threads.prepare('verify');
    await pool.run(createSmallTask('a', 1), noop);
    assert.equal(workers.length, 1);
    await Promise.all([pool.run(createSmallTask('a', 1), noop), pool.run(createSmallTask('b', 1), noop)]);
    assert.equal(workers.length, 2);
  });

  it('starts its own thread if it needs a large young generation @full', async () => {
    runtime.threads.prepare('verify');
    pool = new WorkerPool(runtime, 'large');
    await pool.run(createSmallTask('a', 1), noop);
    assert.deepEqual(
      workers.map(({ resourceLimits }) => resourceLimits?.maxYoungGenerationSizeMb),
      [6, 96],
    );
    await runtime.threads.takeSpare()?.terminate();
  });

  it('keeps the spare thread for the next run if the thread has only run verifications @full', async () => {
    runtime.threads.prepare('restore');
    await pool.run(createSmallTask('a', 1), noop);
    await pool.dispose();
    pool = new WorkerPool(runtime);
    assert.equal((await pool.run(createSmallTask('a', 2), noop)).summary.messages, 2);
    assert.equal(workers.length, 1);
  });

  it('does not keep a thread that has received credentials', async () => {
    runtime.threads.prepare('restore');
    await pool.run(createSmallTask('a', 1), noop);
    pool.connect(plainSettings('nats://127.0.0.1:1'));
    await pool.dispose();
    assert.equal(runtime.threads.takeSpare(), undefined);
  });

  it('starts a new thread if the spare thread has died @full', async () => {
    runtime.threads.prepare('verify');
    const [spare] = (await once(process, 'worker')) as [Worker];
    await spare.terminate();
    assert.equal((await pool.run(createSmallTask('a', 2), noop)).summary.messages, 2);
  });

  it('fails the task with the cause if the worker cannot start', async () => {
    const broken = new WorkerPool({ ...runtime, threads: new WorkerThreads(temp('no-worker.js')) });
    await assert.rejects(broken.run(createSmallTask('a', 1), noop), { code: 'internal', message: /no-worker\.js/ });
    await broken.dispose();
  });

  it('terminates all workers and fails running tasks when it is disposed of', async () => {
    await pool.run(createSmallTask('a', 1), noop);
    let onStarted: () => void = () => undefined;
    const first = new Promise<void>((resolve) => (onStarted = resolve));
    const run = pool.run(createLargeTask(), onStarted);
    run.catch(noop);
    await first;
    const workerExits = workers.map((worker) => once(worker, 'exit'));
    await pool.dispose();
    await Promise.all(workerExits);
    await assert.rejects(run, { code: 'internal' });
  });
});
