import assert from 'node:assert/strict';
import { headers, type MsgHdrs, type NatsConnection } from 'nats';
import { discardRestorePlan, planRestore } from '../../../src/engine';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import type { BackupRequest } from '../../../src/engine/jobs/backup/backupRequest';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../support/engine/engineRun';
import { useTool } from '../../support/engine/useTool';
import { useFlakyLink } from '../../support/servers/network/useFlakyLink';
import { natsServerPath, newestV1Version, newestVersion } from '../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';

function buildBatchHeaders(id: string, position: number, size: number): MsgHdrs {
  const place = headers();
  place.set('Nats-Batch-Id', id);
  place.set('Nats-Batch-Sequence', String(position));
  if (position === size) place.set('Nats-Batch-Commit', '1');
  return place;
}

async function publishBatch(nc: NatsConnection, size: number): Promise<void> {
  const id = crypto.randomUUID();
  for (let position = 1; position < size; position += 1)
    nc.publish(`ledger.${position}`, '', { headers: buildBatchHeaders(id, position, size) });
  await nc.request(`ledger.${size}`, '', { headers: buildBatchHeaders(id, size, size), timeout: 30_000 });
}

for (const version of [newestV1Version, newestVersion])
  describe(`a backup of atomic batches on nats-server ${version} @versions`, () => {
    const { folder, run } = useTool();
    const link = useFlakyLink(version);
    let url: string;

    async function start(config: object = {}): Promise<void> {
      ({ url } = await link.startServer());
      const ledger = { name: 'LEDGER', subjects: ['ledger.>'], allow_atomic: true, ...config };
      await withClient(url, (_, jsm) => jsm.streams.add(ledger));
    }

    /** Stores parts of a batch of four. The server stores each message immediately, because the batch's ID is empty. */
    const storeParts = (...positions: number[]) =>
      withClient(url, async (nc) => {
        for (const position of positions)
          await nc.jetstream().publish(`ledger.${position}`, '', { headers: buildBatchHeaders('', position, 4) });
      });

    async function backUp(address: string, options: Partial<BackupRequest> = {}) {
      const { result, messages: log } = await runBackup(backupRequest(plainSettings(address), folder(), options));
      return {
        ...result.streams[0]!,
        directory: result.directory!,
        status: assessBackup(result).status,
        log: log.join('\n'),
      };
    }

    const merge = (source: string) =>
      run(0, 'restore', source, '--no-context', '--server', url, '--yes', '--existing', 'merge', '--confirm', 'LEDGER');

    async function countRestorable(source: string): Promise<number | undefined> {
      const request = restoreRequest(plainSettings(url), source, {
        renameTo: 'COPY',
        overrides: { config: { subjects: ['copy'] } },
      });
      const { result: plan } = await finishRun((ctx) => planRestore(request, ctx));
      await discardRestorePlan(plan);
      return plan.streams[0]?.expected.messages;
    }

    /** Returns the address of a link that runs `act` once, before the first request after a snapshot. */
    async function connectAfterSnapshot(act: () => Promise<unknown>): Promise<string> {
      let hasSnapshot = false;
      let done: Promise<unknown> | undefined;
      const relay = await link.connect(url, (bytes) => {
        if (hasSnapshot && bytes.includes('PUB $JS.API.')) return (done ??= act());
        hasSnapshot ||= bytes.includes('STREAM.SNAPSHOT.');
        return undefined;
      });
      return relay.url;
    }

    it(`has the whole batch that its snapshot has cut${version === newestVersion ? ' @quick' : ''}`, async () => {
      await start();
      await storeParts(1, 2);
      const { status, messages } = await backUp(await connectAfterSnapshot(() => storeParts(3, 4)));
      assert.deepEqual([status, messages], ['ok', 4]);
    });

    it('is complete if the stream itself lacks the rest of the batch', async () => {
      await start();
      await storeParts(1, 2);
      assert.equal((await backUp(url)).status, 'ok');
      await storeParts(1);
      await backUp(url, { incremental: true });
      await storeParts(2);
      const { status, increment } = await backUp(url, { incremental: true, ignoresIncrementSize: true });
      assert.deepEqual([status, increment], ['ok', { messages: 1 }]);
    });

    it('restores every message of a stream that has batch headers, but no atomic batches', async () => {
      await start();
      await storeParts(1, 2);
      await withClient(url, (_, jsm) => jsm.streams.update('LEDGER', { allow_atomic: false } as object));
      assert.equal(await countRestorable((await backUp(url)).directory), 2);
    });

    it('does not merge the part of a batch that the backup ends in', async () => {
      await start();
      await storeParts(1, 2, 3, 4, 1, 2);
      const { directory } = await backUp(url);
      await withClient(url, (_, jsm) => jsm.streams.purge('LEDGER'));
      const { out } = await merge(directory);
      assert.match(out, /the whole batch is left out, from sequence 5 on/);
      assert.doesNotMatch(out, /filter/);
      assert.equal((await readStream(url, 'LEDGER')).messages.length, 4);
    });

    it('merges the part of a batch that the stream has the rest of', async () => {
      await start();
      await storeParts(1, 2);
      const { directory } = await backUp(url);
      await storeParts(3, 4);
      await withClient(url, (_, jsm) => jsm.streams.purge('LEDGER', { seq: 3 }));
      await merge(directory);
      assert.equal((await readStream(url, 'LEDGER')).messages.length, 4);
    });

    it('ends an increment after the batch that the stream was storing', async () => {
      await start();
      await storeParts(1, 2, 3, 4);
      await backUp(url, { incremental: true });
      await storeParts(1, 2);
      let statesSinceRead: number | undefined;
      const relay = await link.connect(url, (bytes) => {
        if (bytes.includes('MSG.NEXT.')) statesSinceRead ??= 0;
        if (statesSinceRead === undefined || !bytes.includes('STREAM.INFO.')) return undefined;
        return (statesSinceRead += 1) === 2 ? storeParts(3, 4) : undefined;
      });
      const { increment } = await backUp(relay.url, { incremental: true, ignoresIncrementSize: true });
      assert.deepEqual(increment, { messages: 4 });
    });

    for (const incremental of [false, true])
      it(`has only whole batches in ${incremental ? 'increments' : 'full backups'} under load`, async () => {
        const size = 1000;
        await start();
        await withClient(url, async (nc) => {
          for (let round = 0; round < 8; round += 1) {
            let isDone = false;
            const publish = async () => {
              for (let count = 0; count < 20 && !isDone; count += 1) await publishBatch(nc, size);
            };
            const [{ status, messages, log, directory }] = await Promise.all([
              backUp(url, { incremental, ignoresIncrementSize: true }).finally(() => (isDone = true)),
              publish(),
            ]);
            const usable = version === newestVersion ? messages : await countRestorable(directory);
            assert.deepEqual([status, Number(usable) % size], ['ok', 0], log);
          }
        });
      });

    if (version !== newestVersion) {
      it('restores up to the last whole batch if every snapshot ends inside one', async () => {
        await start();
        await storeParts(1, 2, 3, 4, 1);
        let position = 1;
        const storeNext = () =>
          withClient(url, (nc) =>
            nc.jetstream().publish('ledger.next', '', { headers: buildBatchHeaders('', (position += 1), Infinity) }),
          );
        const relay = await link.connect(url, (bytes) => (bytes.includes('STREAM.INFO.') ? storeNext() : undefined));
        const { status, directory } = await backUp(relay.url);
        assert.equal(status, 'ok');
        const tool = ['--no-context', '--server', url, '--yes'];
        const assertRestored = async (...args: string[]) => {
          const { out } = await run(0, 'restore', directory, ...tool, ...args);
          assert.match(out, /the whole batch is left out, from sequence 5 on/);
          assert.equal((await readStream(url, 'LEDGER')).messages.length, 4);
        };
        await assertRestored('--existing', 'replace', '--confirm', 'LEDGER');
        await deleteStream(url, 'LEDGER');
        await assertRestored();
        await run(0, 'drill', directory, '--server-binary', natsServerPath(version));
      });
      return;
    }

    it('adds no message after the batch', async () => {
      await start();
      await storeParts(1, 2);
      assert.equal((await backUp(await connectAfterSnapshot(() => storeParts(3, 4, 1)))).messages, 4);
    });

    it('adds no message of another batch', async () => {
      await start();
      await storeParts(1, 2);
      const { status, messages } = await backUp(await connectAfterSnapshot(() => storeParts(1, 2, 3, 4)));
      assert.deepEqual([status, messages], ['ok', 2]);
    });

    it('adds the replacement of a message of the batch that was overwritten', async () => {
      await start({ max_msgs_per_subject: 1 });
      await storeParts(1, 2);
      const overwrite = () => withClient(url, (nc) => nc.jetstream().publish('ledger.3'));
      const { status, messages } = await backUp(await connectAfterSnapshot(() => storeParts(3, 4).then(overwrite)));
      assert.deepEqual([status, messages], ['ok', 4]);
    });
  });
