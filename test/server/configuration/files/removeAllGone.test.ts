import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { AckPolicy, type Msg, type NatsConnection } from 'nats';
import type { BackupConfigurationResult } from '../../../../src/engine/results/configurationResults';
import {
  backupConfiguration,
  type BackupConfigurationRequest,
} from '../../../../src/engine/jobs/configuration/backupConfiguration';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { waitTimeoutMs } from '../../../support/waitTimeout';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const allFiles = ['stream_A.json', 'stream_A_consumer_C.json', 'stream_B.json'];

/**
 * Callback that rewrites a server reply before the engine receives it. `subject` is the API subject without its prefix.
 */
type ReplyRewriter = (subject: string, reply: Record<string, unknown>) => object;

const hideStreams: ReplyRewriter = (subject, reply) =>
  ['STREAM.LIST', 'STREAM.NAMES'].includes(subject) ? { ...reply, total: 0, streams: [] } : reply;

eachServerTiered('a configuration backup with removeGone: true @quick', (server) => {
  const temp = useTempDir();
  const listFiles = (folder = temp('config')): string[] => readdirSync(folder).sort();
  const backUp = async (overrides: Partial<BackupConfigurationRequest> = {}): Promise<BackupConfigurationResult> => {
    const request = {
      settings: plainSettings(server().url),
      directory: temp('config'),
      removeGone: true,
      ...overrides,
    };
    return (await finishRun((ctx) => backupConfiguration(request, ctx))).result;
  };
  const backUpThroughProxy = (rewrite: ReplyRewriter): Promise<BackupConfigurationResult> =>
    withClient(server().url, async (nc) => {
      nc.subscribe('proxy.>', { callback: (_, message) => void forwardApiRequest(nc, message, rewrite) });
      await nc.flush();
      return await backUp({ settings: { ...plainSettings(server().url), apiPrefix: 'proxy' } });
    });

  // This stream is never deleted: a server removes the folder of an empty account, which races with the next creation.
  before(() => withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'KEPT' })));
  beforeEach(async () => {
    await withClient(server().url, async (_, jsm) => {
      for (const name of ['A', 'B']) await jsm.streams.add({ name });
      await jsm.consumers.add('A', { durable_name: 'C', ack_policy: AckPolicy.Explicit });
    });
    await backUp({ streams: ['A', 'B'] });
  });

  it('removes the files of a deleted stream and keeps copies', async () => {
    await deleteStream(server().url, 'A');
    const { removed, gone, failed, replaced } = await backUp();
    assert.deepEqual([removed, gone, failed], [['stream_A.json', 'stream_A_consumer_C.json'], [], []]);
    assert.deepEqual(
      [listFiles(), listFiles(replaced)],
      [
        ['stream_B.json', 'stream_KEPT.json'],
        ['changes.record', ...removed],
      ],
    );
  });

  it('removes the file of a deleted consumer', async () => {
    await withClient(server().url, (_, jsm) => jsm.consumers.delete('A', 'C'));
    assert.deepEqual((await backUp()).removed, ['stream_A_consumer_C.json']);
  });

  it('keeps the files of streams that were not requested', async () => {
    for (const name of ['A', 'B']) await deleteStream(server().url, name);
    assert.deepEqual((await backUp({ streams: ['B'] })).removed, ['stream_B.json']);
    assert.deepEqual(listFiles(), ['stream_A.json', 'stream_A_consumer_C.json']);
  });

  it('keeps the files of streams that are missing from the listing but still exist', async () => {
    const { removed, gone, failed } = await backUpThroughProxy(hideStreams);
    assert.deepEqual([removed, gone, failed, listFiles()], [[], [], [], allFiles]);
  });

  it('keeps the file of a consumer that is missing from the listing but still exists', async () => {
    const { removed, gone } = await backUpThroughProxy((subject, reply) =>
      subject === 'CONSUMER.LIST.A' ? { ...reply, total: 0, consumers: [] } : reply,
    );
    assert.deepEqual([removed, gone], [[], []]);
  });

  it('keeps the files and reports a failure if the server cannot confirm the deletion', async () => {
    const error = { code: 500, err_code: 10118, description: 'stream is offline' };
    const { removed, gone, failed } = await backUpThroughProxy((subject, reply) =>
      subject === 'STREAM.INFO.A' ? { error } : hideStreams(subject, reply),
    );
    assert.deepEqual([removed, listFiles()], [[], allFiles]);
    assert.deepEqual(
      [gone.map(({ name }) => name), failed.map(({ stream, consumer }) => [stream, consumer])],
      [
        ['stream_A.json', 'stream_A_consumer_C.json'],
        [
          ['A', undefined],
          ['A', 'C'],
        ],
      ],
    );
  });
});

async function forwardApiRequest(nc: NatsConnection, message: Msg, rewrite: ReplyRewriter): Promise<void> {
  const subject = message.subject.slice('proxy.'.length);
  const reply = await nc.request(`$JS.API.${subject}`, message.data, { timeout: waitTimeoutMs });
  message.respond(JSON.stringify(rewrite(subject, reply.json())));
}
