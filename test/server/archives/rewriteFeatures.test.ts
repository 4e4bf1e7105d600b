import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, headers, StorageType, type StreamConfig } from 'nats';
import { readBackupJson, writeBackupJson } from '../../../src/engine/backupSet/read/backupJson';
import type { RestoreRequest } from '../../../src/engine/jobs/restore/plan/restorePlan';
import { transferRewrite } from '../../../src/engine/transfer/transferRewrite';
import { useTempDir } from '../../support/disk/tempDir';
import {
  backupRequest,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
  workerFile,
} from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { withNatsServer } from '../../support/servers/natsServer';
import { hasArchiveV2, natsServerVersions, newestVersion } from '../../support/servers/tools';
import { createSampleStreams, readStream, withClient } from '../../support/streams/sampleStreams';
import { waitTimeoutMs } from '../../support/waitTimeout';

for (const version of natsServerVersions) {
  describe(`a rewritten archive on nats-server ${version}`, () => {
    const temp = useTempDir();

    /** Fills a new server with `create`, and returns the folder of its backup. */
    async function createBackup(origin: string, create: (url: string) => Promise<unknown>): Promise<string> {
      return await withNatsServer({ version: origin }, async ({ url }) => {
        await create(url);
        return (await runBackup(backupRequest(plainSettings(url), temp('sets')))).result.directory ?? '';
      });
    }

    async function restore(url: string, source: string, options: Partial<RestoreRequest>): Promise<void> {
      const { result } = await runRestore(restoreRequest(plainSettings(url), source, options));
      for (const { outcome, error } of result.streams) assert.equal(outcome, 'restored', error?.message);
    }

    for (const origin of new Set([version, newestVersion])) {
      it(`gives the NATS CLI a usable KV bucket under a new name, from ${origin}`, async () => {
        const source = await createBackup(origin, async (url) => {
          await createSampleStreams(url);
          const consumer = { durable_name: 'C', ack_policy: AckPolicy.Explicit, filter_subject: '$KV.settings.colour' };
          await withClient(url, (_, jsm) => jsm.consumers.add('KV_settings', consumer));
        });
        await withNatsServer({ version }, async ({ url }) => {
          const nats = (...args: string[]) => runNatsCliOrThrow(['--server', url, 'kv', ...args]);
          await restore(url, source, { streams: ['KV_settings'], renameTo: 'KV_other-name', renameBuckets: true });
          assert.equal(await nats('get', 'other-name', 'colour', '--raw'), 'colour 5');
          assert.match(await nats('history', 'other-name', 'colour'), /colour 3[^]*colour 4[^]*colour 5/);
          assert.equal((await nats('ls', 'other-name')).trim(), 'colour');
          await nats('update', 'other-name', 'colour', 'red', '13');
          const { config, num_pending } = await withClient(url, (_, jsm) => jsm.consumers.info('KV_other-name', 'C'));
          assert.deepEqual([config.filter_subject, num_pending], ['$KV.other-name.colour', 3]);
        });
      });

      it(`gives the NATS CLI an independent object store under a new name, from ${origin}`, async () => {
        const data = randomBytes(500_000);
        const source = await createBackup(origin, (url) =>
          withClient(url, async (nc) => {
            const store = await nc.jetstream().views.os('files');
            await store.link('shortcut', await store.putBlob({ name: 'report' }, data));
          }),
        );
        await withNatsServer({ version }, async ({ url }) => {
          const nats = (...args: string[]) => runNatsCliOrThrow(['--server', url, 'object', ...args]);
          const assertReadable = async (bucket: string, name: string) => {
            await nats('get', bucket, name, '--output', temp(name), '--force', '--no-progress');
            assert.ok(readFileSync(temp(name)).equals(data));
          };
          await restore(url, source, { renameTo: 'OBJ_copy', renameBuckets: true });
          assert.match(await nats('ls', 'copy'), /report[^]*shortcut/);
          await assertReadable('copy', 'report');
          // The NATS CLI cannot follow any link that nats.js created, because such a link has no NUID.
          const linked = await withClient(
            url,
            async (nc) => await (await nc.jetstream().views.os('copy')).getBlob('shortcut'),
          );
          assert.ok(data.equals(linked ?? Buffer.alloc(0)));
          await restore(url, source, {});
          await nats('del', 'copy', 'report', '--force');
          assert.doesNotMatch(await nats('ls', 'copy'), /report/);
          await assertReadable('files', 'report');
        });
      });
    }

    it('can be restored by the NATS CLI, which also validates a V2 copy', async () => {
      let expected = {};
      const source = await createBackup(newestVersion, async (url) => {
        await createSampleStreams(url);
        const { messages, lastSeq } = await readStream(url, 'ORDERS');
        expected = { messages: messages.slice(0, 30), lastSeq };
      });
      const folder = join(source, 'data', 'ORDERS');
      const { config, state } = await readBackupJson(folder);
      const format = hasArchiveV2(version) ? 'v2' : 'v1';
      mkdirSync(temp('copy'));
      const copy = await transferRewrite(
        {
          kind: 'rewrite',
          stream: 'ORDERS',
          config,
          state,
          changes: { format, filter: { until: { seq: 30n } } },
          archivePath: join(folder, readdirSync(folder).find((name) => name.endsWith('.s2')) ?? ''),
          path: temp('copy', format === 'v2' ? 'stream.arc.s2' : 'stream.tar.s2'),
        },
        () => undefined,
        new AbortController().signal,
        workerFile,
      );
      writeBackupJson(temp('copy'), { config: { ...config, metadata: undefined }, state: copy.state });
      if (format === 'v2') await runNatsCliOrThrow(['backup', 'validate', temp('copy')]);
      await withNatsServer({ version }, async ({ url }) => {
        await runNatsCliOrThrow(['--server', url, 'backup', 'restore', 'stream', temp('copy')]);
        const { messages, lastSeq } = await readStream(url, 'ORDERS');
        assert.deepEqual({ messages, lastSeq }, expected);
      });
    });

    it('redelivers the kept unacknowledged messages of a memory stream and its memory consumer', async function () {
      if (!hasArchiveV2(newestVersion)) this.skip();
      const source = await createBackup(newestVersion, (url) =>
        withClient(url, async (nc, jsm) => {
          await jsm.streams.add({ name: 'M', subjects: ['m.*'], storage: StorageType.Memory });
          for (let seq = 1; seq <= 8; seq += 1) await nc.jetstream().publish(`m.${seq % 2}`);
          await jsm.consumers.add('M', { durable_name: 'C', ack_policy: AckPolicy.Explicit, mem_storage: true });
          const consumer = await nc.jetstream().consumers.get('M', 'C');
          for await (const message of await consumer.fetch({ max_messages: 6, expires: waitTimeoutMs })) {
            if (message.seq === 1 || message.seq === 5) await message.ackAck();
          }
        }),
      );
      await withNatsServer({ version }, async ({ url }) => {
        const overrides = hasArchiveV2(version) ? {} : { config: { storage: 'file' } };
        await restore(url, source, { filter: { subjects: ['m.1'] }, overrides });
        await withClient(url, async (nc, jsm) => {
          const consumer = await nc.jetstream().consumers.get('M', 'C');
          const fetchNext = () => consumer.next({ expires: waitTimeoutMs });
          const first = await fetchNext();
          await first?.ackAck();
          await jsm.consumers.update('M', 'C', { ack_wait: 1_000_000 });
          const again = await fetchNext();
          assert.deepEqual([first?.seq, again?.seq, again?.redelivered], [7, 3, true]);
        });
      });
    });

    if (version.startsWith('2.9.')) return;

    it('expires the messages that have a TTL', async () => {
      const source = await createBackup(newestVersion, (url) =>
        withClient(url, async (nc, jsm) => {
          await jsm.streams.add({ name: 'T', subjects: ['t.*'], allow_msg_ttl: true } as Partial<StreamConfig>);
          for (const ttl of ['4s', '1h', '1h']) {
            const messageHeaders = headers();
            messageHeaders.set('Nats-TTL', ttl);
            await nc.jetstream().publish('t.a', '', { headers: messageHeaders });
          }
        }),
      );
      await withNatsServer({ version }, async ({ url }) => {
        await restore(url, source, { filter: { until: { seq: 2n } } });
        await eventually(async () => {
          const { messages, lastSeq } = await readStream(url, 'T');
          assert.deepEqual([messages.map(({ seq }) => seq), lastSeq], [[2], 3]);
        });
      });
    });

    it('contains the messages of a stream whose blocks are compressed', async () => {
      const body = Buffer.alloc(900_000, 'compressible');
      const source = await createBackup(version, (url) =>
        withClient(url, async (nc, jsm) => {
          await jsm.streams.add({ name: 'Z', subjects: ['z'], compression: 's2' } as Partial<StreamConfig>);
          for (let seq = 1; seq <= 25; seq += 1) await nc.jetstream().publish('z', body);
        }),
      );
      await withNatsServer({ version }, async ({ url }) => {
        await restore(url, source, { filter: { until: { seq: 20n } } });
        const { messages } = await readStream(url, 'Z');
        assert.equal(messages.filter((message) => message.body === body.toString('base64')).length, 20);
      });
    });
  });
}
