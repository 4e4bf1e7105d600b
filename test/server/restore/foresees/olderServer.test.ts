import assert from 'node:assert/strict';
import { copyFileSync, createReadStream, createWriteStream, mkdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { StorageType } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { adaptArchiveForServer } from '../../../../src/engine/archive/adaptArchiveForServer';
import { backupJsonName } from '../../../../src/engine/backupSet/layout/layout';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import {
  backupRequest,
  finishRun,
  plainSettings,
  forceRejectedRestore,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { useSuiteTempDir } from '../../../support/disk/tempDir';
import { startNatsServer, withNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { newestV1Version } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

describe('a restore to an older server', () => {
  const folder = useSuiteTempDir();
  let server: NatsServer;
  let set: string;
  let upload: PlannedUpload;

  /**
   * Backs up a stream with ten messages. A limit that was later lifted removed twenty earlier messages, so only the
   * index records their removal.
   */
  before(async () => {
    server = await startNatsServer({ version: newestV1Version });
    await withClient(server.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'LIFTED', subjects: ['l.*'], storage: StorageType.File, max_msgs: 10 });
      for (let id = 0; id < 30; id += 1) await nc.jetstream().publish(`l.${id % 3}`, `body ${id}`);
      await jsm.streams.update('LIFTED', { max_msgs: -1 });
    });
    const { result } = await runBackup(backupRequest(plainSettings(server.url), folder('backups')));
    assert.ok(result.directory);
    set = result.directory;
    await withClient(server.url, (_, jsm) => jsm.streams.delete('LIFTED'));
    const plan = await finishRun((ctx) => planRestore(restoreRequest(plainSettings(server.url), set), ctx));
    const planned = plan.result.streams[0];
    assert.ok(planned?.upload);
    assert.deepEqual(planned.warnings.map(textOfWarning), []);
    upload = planned.upload;
  });
  after(async () => {
    await server.stop();
  });

  /** A server accepts all older index versions, so it can validate an index in the oldest format. */
  it('converts the index to the oldest format, so that messages removed by limits stay removed', async () => {
    const { archivePath } = upload.source;
    assert.ok(upload.summary.index);
    const olderFormatFolder = folder('older');
    mkdirSync(olderFormatFolder);
    copyFileSync(join(dirname(archivePath), backupJsonName), join(olderFormatFolder, backupJsonName));
    const chunks = adaptArchiveForServer(createReadStream(archivePath), 'LIFTED', upload.summary, 1);
    await pipeline(chunks, createWriteStream(join(olderFormatFolder, basename(archivePath))));

    const { plan, result } = await runRestore(restoreRequest(plainSettings(server.url), olderFormatFolder));
    assert.equal(plan.streams[0]?.upload?.summary.index?.version, 1);
    assert.equal(result.streams[0]?.actual?.messages, 10);
    assert.deepEqual(result.streams[0].differences, []);
  });

  it('predicts how many messages reappear if the server does not support the index', async () => {
    await withNatsServer({ version: '2.9.10' }, async ({ url }) => {
      const { plan, result } = await runRestore(restoreRequest(plainSettings(url), set));
      assert.match(
        plan.streams[0]?.warnings.map(textOfWarning).join('\n') ?? '',
        /Up to 20 messages .* will reappear .* 2\.10 or later/,
      );
      const messages = result.streams[0]?.differences.find(({ what }) => what === 'messages');
      assert.deepEqual(messages, { kind: 'messages', what: 'messages', expected: '10', actual: '30' });
    });
  });

  it('is rejected if the server could not read the messages that follow removed ones', async () => {
    // Overwrite all but the small messages, so that the server compacts their block.
    await withClient(server.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'LATEST', subjects: ['kv.*'], max_msgs_per_subject: 1, max_bytes: 10_000_000 });
      for (let id = 0; id < 60; id += 1) {
        await nc.jetstream().publish(`kv.${id}`, 'small');
        await nc.jetstream().publish('kv.large', Buffer.alloc(100_000));
      }
    });
    const { result } = await runBackup(
      backupRequest(plainSettings(server.url), folder('latest'), { streams: ['LATEST'] }),
    );
    await withNatsServer({ version: '2.9.10' }, async ({ url }) => {
      const request = restoreRequest(plainSettings(url), result.directory ?? '');
      const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
      await forceRejectedRestore(request, plan);
      await withClient(url, async (_, jsm) => {
        assert.ok((await jsm.streams.info('LATEST')).state.messages > 60);
        await assert.rejects(jsm.streams.getMessage('LATEST', { last_by_subj: 'kv.9' }), /no message found/);
      });
      assert.match(plan.streams[0]?.error?.message ?? '', /cannot read the messages after such a gap/);
    });
  });
});
