import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import type { BackupResult, RestoreRequest } from '../../../../src/engine';
import { assessBackup } from '../../../../src/engine/jobs/backup/assessBackup';
import { PlainClient } from '../../../model/plainClient';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../../support/engine/engineRun';
import { eachServerOf } from '../../../support/servers/eachServer';
import { hasArchiveV2, newestV1Version, newestVersion } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

/** Creates a consumer that has not acknowledged the messages 4 and 5, and has not received 8. Returns its ack floor. */
async function purgeAfterPending(url: string, afterPublishing?: () => Promise<unknown>): Promise<number> {
  const client = await PlainClient.connect(url);
  await client.requestOrThrow('STREAM.CREATE.S', { name: 'S', subjects: ['s.*'] });
  const config = { durable_name: 'C', ack_policy: 'explicit' };
  await client.requestOrThrow('CONSUMER.DURABLE.CREATE.S.C', { stream_name: 'S', config });
  for (let seq = 1; seq <= 8; seq += 1) await client.publish(`s.${seq}`, Buffer.from('body'));
  await afterPublishing?.();
  await client.requestOrThrow('STREAM.PURGE.S', { seq: 4 });
  const [, , rejected] = await client.fetch('S', 'C', 3);
  await client.acknowledge(rejected!, '-NAK');
  await client.requestOrThrow('STREAM.PURGE.S', { filter: 's.6' });
  const [next] = await client.fetch('S', 'C', 1);
  await client.acknowledge(next!, '+ACK');
  await client.close();
  return (await withClient(url, (_, jsm) => jsm.consumers.info('S', 'C'))).ack_floor.stream_seq;
}

eachServerOf([newestV1Version, newestVersion], 'a purge by subject after a pending message', (server) => {
  const folder = useTempDir();

  it('keeps the ack floor, so that the backup is complete', async () => {
    assert.equal(await purgeAfterPending(server().url), 3);
    const { result } = await runBackup(backupRequest(plainSettings(server().url), folder()));
    assert.equal(assessBackup(result).status, 'ok');
  });
});

// On 2.9.10, a purge also clears the pending messages.
eachServerOf(['2.14.9', '2.15.2'], 'a consumer whose ack floor has passed a pending message', (server, version) => {
  const folder = useTempDir();

  /** Repeats the purge until the server has moved the ack floor past message 4. */
  async function createConsumer(afterPublishing?: () => Promise<unknown>, attempt = 1): Promise<void> {
    // The server's fault is a race. In about one of twenty runs, the ack floor correctly stays before message 4.
    if ((await purgeAfterPending(server().url, afterPublishing)) >= 4) return;
    assert.ok(attempt < 10, 'the server no longer has this fault');
    await deleteStream(server().url, 'S');
    rmSync(folder('sets'), { recursive: true, force: true });
    await createConsumer(afterPublishing, attempt + 1);
  }

  afterEach(() => deleteStream(server().url, 'S'));

  async function backUp() {
    const options = { incremental: true, ignoresIncrementSize: true };
    const { result } = await runBackup(backupRequest(plainSettings(server().url), folder('sets'), options));
    return result;
  }

  /** Returns how many messages the consumer has to process after a restore. */
  async function restore({ directory = '' }: BackupResult, options: Partial<RestoreRequest> = {}) {
    const { url } = server();
    await deleteStream(url, 'S');
    await runRestore(restoreRequest(plainSettings(url), directory, options));
    const info = await withClient(url, (_, jsm) => jsm.consumers.info('S', 'C'));
    return info.num_ack_pending + info.num_pending;
  }

  function assertIncomplete(result: BackupResult): void {
    const { status, details } = assessBackup(result);
    assert.equal(status, 'incomplete');
    assert.match(details.join(' '), /may not redeliver all unacknowledged messages to consumer C/);
  }

  it('makes a full backup incomplete, but restorable', async () => {
    await createConsumer();
    // With later deliveries, the consumer's counts no longer reveal the fault.
    await withClient(server().url, async (nc) => {
      await nc.jetstream().publish('s.9', 'body');
      await nc.jetstream().publish('s.10', 'body');
    });
    const client = await PlainClient.connect(server().url);
    const [, ...later] = await client.fetch('S', 'C', 3);
    for (const message of later) await client.acknowledge(message, '+ACK');
    await client.close();
    const result = await backUp();
    assertIncomplete(result);
    // Message 8 is still pending. A consumer that is recreated at its ack floor also receives 9 and 10 again.
    assert.equal(await restore(result), hasArchiveV2(version) ? 3 : 1);
  });

  it('makes an increment incomplete', async () => {
    await createConsumer(backUp);
    const result = await backUp();
    assert.deepEqual(result.streams[0]?.increment, { messages: 0 });
    assertIncomplete(result);
  });

  it('keeps its unacknowledged messages if a V1 archive is rewritten', async function () {
    await createConsumer();
    if (hasArchiveV2(version)) this.skip();
    assert.equal(await restore(await backUp(), { filter: { subjects: ['s.*'] } }), 3);
  });
});
