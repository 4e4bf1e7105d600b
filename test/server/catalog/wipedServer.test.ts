import assert from 'node:assert/strict';
import { RetentionPolicy, StorageType } from 'nats';
import type { BackupStatus } from '../../../src/engine/jobs/unattended/status/backupStatus';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { startRelay } from '../../support/servers/network/relay';

const queue = { retention: RetentionPolicy.Workqueue };

describe('the command-line tool after a server has lost its disk', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));
  beforeEach(async () => {
    await site.create('ORDERS', 30);
    await site.create('PAYMENTS', 20);
  });

  const prune = (...args: string[]) => site.run(0, 'prune', '--keep-last', '1', '--yes', ...args);
  const listOpenResets = async (exitCode = 7) =>
    (await site.runForResult<BackupStatus>(exitCode, 'status')).streams.flatMap(({ name, hasOpenReset }) =>
      hasOpenReset ? name : [],
    );
  const createDrainedQueue = async (count: number) => {
    await site.create('JOBS', count, queue);
    await site.purge('JOBS');
  };

  for (const [condition, count] of [
    ['is empty', 0],
    ['has grown past its backup', 9],
  ] as const) {
    it(`restores the lost streams if a drained queue was recreated and ${condition}`, async () => {
      await createDrainedQueue(5);
      await site.backUp();
      await site.wipe();
      await createDrainedQueue(count);
      await site.backUp();
      const status = await site.run(7, 'status');
      assert.match(status, /^ORDERS: It lost data[^]*^PAYMENTS: It lost data/m);
      await prune('--keep-deleted', '1ms');
      await site.run(0, 'restore', '--existing', 'skip', '--yes');
      assert.deepEqual(await site.countMessages(), { JOBS: 0, ORDERS: 30, PAYMENTS: 20 });
      await site.run(0, 'status');
    });
  }

  it('keeps reporting the lost streams after the reset of a recreated one is accepted', async () => {
    await site.create('AUDIT', 5);
    await site.backUp();
    await site.wipe();
    await site.create('AUDIT', 2);
    await site.backUp();
    await site.run(7, 'status', '--accept-reset', 'AUDIT');
    await site.backUp();
    await prune();
    assert.deepEqual(await listOpenResets(), ['ORDERS', 'PAYMENTS']);
    await site.run(0, 'restore', '--existing', 'skip', '--yes');
    assert.deepEqual(await site.countMessages(), { AUDIT: 2, ORDERS: 30, PAYMENTS: 20 });
  });

  it('undoes the loss with the command that status prints', async () => {
    await site.backUp();
    await site.wipe();
    await site.create('ORDERS');
    await site.backUp();
    await site.runPrinted(0, await site.run(7, 'status'), 'repair');
    assert.deepEqual(await site.countMessages(), { ORDERS: 30, PAYMENTS: 20 });
    await site.run(0, 'status');
  });

  it('restores only the other streams with a command that a refused restore prints', async () => {
    await site.backUp();
    await site.wipe();
    await site.create('ORDERS', 3);
    await site.backUp();
    await site.runPrinted(0, await site.run(2, 'restore', '--yes'), '--exclude');
    assert.deepEqual(await site.countMessages(), { ORDERS: 3, PAYMENTS: 20 });
  });

  it('keeps the target and the options of a refused restore in the commands that it prints', async () => {
    await site.backUp();
    await site.wipe();
    await site.create('ORDERS', 3);
    await site.backUp();
    const restoreCopy = ['restore', '--stream', 'ORDERS', '--rename-to', 'COPY', '--replicas', '1'];
    const refusal = await site.run(2, ...restoreCopy, '--inbox-prefix', 'admin');
    assert.match(refusal, / --stream ORDERS --rename-to COPY --replicas 1 --context prod --inbox-prefix admin$/m);
    assert.match(await site.run(7, 'status', '--name', 'prod'), / repair --name prod <CONNECTION OPTIONS>$/m);
  });

  it('reports the lost streams of every job if the jobs are split', async () => {
    const runJobs = async () => {
      await site.runUnchecked('backup', '--stream', 'PAY*');
      await site.backUp('--exclude', 'PAY*');
    };
    await runJobs();
    await site.wipe();
    await site.create('ORDERS', 40);
    await runJobs();
    assert.deepEqual(await listOpenResets(), ['ORDERS', 'PAYMENTS']);
  });

  it("counts a job's only stream as deleted if a stream of another job has survived", async () => {
    await site.backUp('--exclude', 'PAY*');
    await site.backUp('--stream', 'PAY*');
    await site.delete('PAYMENTS');
    await site.create('PAYOUTS', 1);
    await site.backUp('--stream', 'PAY*');
    assert.match(await site.run(0, 'status'), /^PAYMENTS: The stream no longer exists/m);
  });

  it('distinguishes a deletion from a wipe in sets without messages', async () => {
    await site.create('IMPORT', 1);
    await site.backUp();
    await site.delete('IMPORT');
    await site.backUp('--no-data');
    await site.run(0, 'status');
    await site.wipe();
    await site.create('ORDERS', 40);
    await site.backUp('--no-data');
    assert.deepEqual(await listOpenResets(), ['PAYMENTS']);
    await site.backUp();
    assert.deepEqual(await listOpenResets(), ['ORDERS', 'PAYMENTS']);
  });

  it('counts a memory stream as deleted only if another memory stream has survived', async () => {
    for (const name of ['CACHE', 'SESSIONS']) await site.create(name, 3, { storage: StorageType.Memory });
    await site.backUp();
    await site.delete('CACHE');
    await site.backUp();
    await site.run(0, 'status');
    await site.restart();
    await site.backUp();
    assert.deepEqual(await listOpenResets(), ['SESSIONS']);
  });

  it('does not apply expected resets in the backup that finds a lost stream', async () => {
    await site.backUp('--expect-resets', 'ORD*');
    await site.wipe();
    await site.create('ORDERS', 3);
    await site.backUp('--expect-resets', 'ORD*');
    assert.deepEqual(await listOpenResets(), ['ORDERS', 'PAYMENTS']);
  });

  it('reports the loss if the first backup after it was canceled', async () => {
    await site.backUp();
    await site.wipe();
    await site.create('AUDIT', 2);
    await site.create('ORDERS', 3);
    let cancel = (): unknown => undefined;
    const hold = (bytes: Buffer) => (bytes.includes('SNAPSHOT.ORDERS') ? new Promise(() => cancel()) : undefined);
    const relay = await startRelay({ target: new URL(site.server.url).host, hold });
    try {
      const { child, ended } = site.startTool('backup', '--server', relay.url, '--parallel', '1');
      cancel = () => child.kill('SIGINT');
      assert.equal((await ended).exitCode, 130);
    } finally {
      await relay.cut();
    }
    await prune();
    await site.backUp();
    await prune();
    const status = await site.run(7, 'status');
    assert.deepEqual(await listOpenResets(), ['ORDERS', 'PAYMENTS']);
    await site.wipe();
    // The first repair brings back the latest state, and prints the command for the earlier loss.
    await site.runPrinted(0, await site.runPrinted(3, status, 'repair'), 'repair', '--confirm', 'ORDERS');
    const { ORDERS, PAYMENTS } = await site.countMessages();
    assert.deepEqual([ORDERS, PAYMENTS], [33, 20]);
  });
});
