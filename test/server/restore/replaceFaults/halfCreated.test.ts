import { StoreCompression } from 'nats';
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import type { StreamRestoreResult } from '../../../../src/engine/results/runResults';
import { usePublishers } from '../../../support/application/usePublishers';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backUpStream,
  planReplace,
  readBackupPayloads,
  readPayloads,
  runReplace,
} from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachCluster, startCluster } from '../../../support/servers/cluster';
import { startNatsServer } from '../../../support/servers/natsServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { natsServerVersions } from '../../../support/servers/tools';
import { createBigStream } from '../../../support/streams/bigStream';
import { withClient } from '../../../support/streams/sampleStreams';

const publish = (url: string, subject: string, body: string) =>
  withClient(url, (nc) => nc.jetstream().publish(subject, body));
const publishWhenAccepted = (url: string, subject: string) =>
  eventually(() => withClient(url, (nc) => nc.jetstream().publish(subject, 'new', { msgID: 'new' })));

/** A stream with a source cannot be closed, so its failed upload accepts messages. */
const neverClosed = { sources: [{ name: 'IDLE' }] };

function findSavedLeftover(result: StreamRestoreResult): string {
  const savedIn = /They are only in (.*)$/.exec(result.nextSteps?.[0] ?? '')?.[1];
  assert.ok(savedIn, JSON.stringify(result));
  return savedIn;
}

eachCluster('the rollback of a replace whose restore request gets no reply', (cluster) => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  /**
   * Replaces a stream over a connection that breaks after the server has accepted the restore and `meanwhile` has run.
   *
   * @param holdRollback Called for the traffic after that.
   */
  async function replaceWithoutReply(
    name: string,
    replicas: number,
    meanwhile?: () => Promise<unknown>,
    holdRollback?: (traffic: string) => Promise<unknown> | undefined,
  ) {
    const { url } = cluster();
    await withClient(url, (_, jsm) =>
      jsm.streams.add({ name, subjects: [name], num_replicas: replicas, ...(meanwhile && neverClosed) }),
    );
    await publish(url, name, 'in the backup');
    const source = await backUpStream(url, name, temp('sets'));
    await publish(url, name, 'only on the server');
    let isBroken = false;
    const hold = (bytes: Buffer) => {
      if (isBroken) return holdRollback?.(bytes.toString());
      if (!/"deliver_subject": ?"\$JS\.SNAPSHOT\.RESTORE\./.test(bytes.toString())) return undefined;
      isBroken = true;
      return Promise.resolve(meanwhile?.()).finally(() => relay.dropConnections());
    };
    const relay: Relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
    return await runReplace(await planReplace(relay.url, name, { source, safetyFolder: temp('safe') }));
  }

  for (const replicas of [1, 3]) {
    it(`removes the half-created stream with ${replicas} replicas first`, async () => {
      const name = `HALF_${replicas}`;
      const result = await replaceWithoutReply(name, replicas);
      assert.equal(result.replaced?.now, 'putBack', JSON.stringify(result));
      assert.deepEqual(await eventually(() => readPayloads(cluster().url, name)), [
        'in the backup',
        'only on the server',
      ]);
      assert.deepEqual((await findOperations(temp('safe'))).operations, []);
    });
  }

  it('takes a safety backup of a half-created stream that has accepted a message', async () => {
    const { url } = cluster();
    const result = await replaceWithoutReply('USED', 3, () => publishWhenAccepted(url, 'USED'));
    assert.equal(result.replaced?.now, 'putBack', JSON.stringify(result));
    assert.deepEqual(await eventually(() => readPayloads(url, 'USED')), ['in the backup', 'only on the server']);
    assert.deepEqual(await readBackupPayloads(url, findSavedLeftover(result)), ['new']);
  });

  it('continues if the server that has failed the restore replies before the new leader', async () => {
    const { url } = cluster();
    const notFound = JSON.stringify({ error: { code: 404, err_code: 10059, description: 'stream not found' } });
    let hasListedConsumers = false;
    let hasReplied = false;
    const replyFirst = (traffic: string) => {
      hasListedConsumers ||= traffic.includes('CONSUMER.LIST.RACED');
      const inbox = /PUB \S+STREAM\.INFO\.RACED (\S+)/.exec(traffic)?.[1];
      if (inbox === undefined || !hasListedConsumers || hasReplied) return undefined;
      hasReplied = true;
      return withClient(url, (nc) => (nc.publish(inbox, notFound), nc.flush()));
    };
    const result = await replaceWithoutReply('RACED', 3, () => publishWhenAccepted(url, 'RACED'), replyFirst);
    assert.ok(hasReplied);
    assert.equal(result.replaced?.now, 'putBack', JSON.stringify(result));
    assert.deepEqual(await readBackupPayloads(url, findSavedLeftover(result)), ['new']);
  });

  it('keeps a stream with other subjects that another client has created in its place', async () => {
    const { url } = cluster();
    const result = await replaceWithoutReply('TAKEN', 3, async () => {
      await publishWhenAccepted(url, 'TAKEN');
      await withClient(url, async (_, jsm) => {
        await jsm.streams.delete('TAKEN');
        await jsm.streams.add({ name: 'TAKEN', subjects: ['other'] });
      });
      await publishWhenAccepted(url, 'other');
    });
    assert.deepEqual([result.replaced?.now, result.replaced?.unfinished], ['onlyInBackup', true]);
    assert.deepEqual(await readPayloads(url, 'TAKEN'), ['new']);
  });
});

describe('the rollback of a replace that left a partial stream in a cluster', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const startPublishers = usePublishers();

  // The time of the election decides whether the rollback meets the failed server's reply. A unit test has the exact case.
  it('keeps the messages that the other replicas accept', async () => {
    const { url } = cleanUp(await startCluster({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await createBigStream(url, { name: 'BIG', megabytes: 8, replicas: 3 });
    await withClient(url, (_, jsm) => jsm.streams.update('BIG', { ...neverClosed, compression: StoreCompression.S2 }));
    const source = await backUpStream(url, 'BIG', temp('sets'));
    await withClient(url, (_, jsm) => jsm.streams.purge('BIG', { keep: 1 }));
    const cancel = new AbortController();
    let publishers: ReturnType<typeof startPublishers> | undefined;
    let isCleanupHeld = false;
    const hold = (bytes: Buffer) => {
      if (relay.sent < 2_000_000 || isCleanupHeld) return undefined;
      publishers ??= startPublishers(url, ['big']);
      cancel.abort();
      // This delay makes the cleanup of the canceled upload time out, so the rollback finds the stream.
      isCleanupHeld = bytes.includes('STREAM.INFO');
      return isCleanupHeld ? delay(2100) : undefined;
    };
    const relay: Relay = cleanUp(await startRelay({ target: new URL(url).host, hold, bytesPerSecond: 4e6 }), (each) =>
      each.cut(),
    );
    const replace = await planReplace(relay.url, 'BIG', { source, safetyFolder: temp('safe') });

    const result = await runReplace(replace, cancel.signal);

    assert.equal(result.replaced?.now, 'putBack', JSON.stringify(result));
    const acknowledged = (await (await publishers)?.finish())?.get('big') ?? [];
    const saved = await readBackupPayloads(url, findSavedLeftover(result));
    const kept = new Set([...saved, ...(await readPayloads(url, 'BIG'))]);
    assert.deepEqual(
      acknowledged.filter((payload) => !kept.has(payload)),
      [],
    );
  });
});

describe('the rollback of a replace that left a partial stream on a standalone server', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  /** Replaces ORDERS over a connection that breaks in the middle of the upload, after `meanwhile` has run. */
  async function replaceWithBrokenUpload(
    meanwhile?: (url: string) => Promise<unknown>,
    beforeDeletion?: (url: string) => Promise<unknown>,
  ) {
    const { url } = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    // Only a V2 upload leaves a partial stream, and a compressed stream is not converted to V1.
    await withClient(url, (_, jsm) =>
      jsm.streams.add({
        name: 'ORDERS',
        subjects: ['orders'],
        compression: StoreCompression.S2,
        ...((meanwhile ?? beforeDeletion) && neverClosed),
      }),
    );
    for (let count = 0; count < 40; count += 1) await publish(url, 'orders', randomBytes(150_000).toString('base64'));
    // The upload must relax this limit, so its failure advises setting the limit back.
    await withClient(url, (_, jsm) => jsm.streams.update('ORDERS', { max_msg_size: 1000 }));
    const source = await backUpStream(url, 'ORDERS', temp('sets'));
    await withClient(url, (_, jsm) => jsm.streams.purge('ORDERS'));
    await publish(url, 'orders', 'only on the server');
    let isBroken = false;
    let isDeleting = false;
    const hold = (bytes: Buffer) => {
      if (isBroken && !isDeleting && bytes.includes('$JS.API.STREAM.DELETE')) {
        isDeleting = true;
        return beforeDeletion?.(url);
      }
      if (isBroken || relay.sent < 3_000_000) return undefined;
      isBroken = true;
      return Promise.resolve(meanwhile?.(url)).finally(() => relay.dropConnections());
    };
    const relay: Relay = cleanUp(await startRelay({ target: new URL(url).host, hold, bytesPerSecond: 8e6 }), (each) =>
      each.cut(),
    );
    const result = await runReplace(await planReplace(relay.url, 'ORDERS', { source, safetyFolder: temp('safe') }));
    assert.equal(result.replaced?.now, 'putBack', JSON.stringify(result));
    assert.deepEqual(await readPayloads(url, 'ORDERS'), ['only on the server']);
    return { url, result };
  }

  it('removes the partial stream first, and gives no advice about it', async () => {
    assert.equal((await replaceWithBrokenUpload()).result.nextSteps, undefined);
  });

  it('stops the partial stream from accepting messages before it is removed', async () => {
    let outcome = 'not sent';
    await replaceWithBrokenUpload(undefined, async (url) => {
      outcome = await publish(url, 'orders', 'late').then(
        () => 'accepted',
        () => 'rejected',
      );
    });
    assert.equal(outcome, 'rejected');
  });

  it('takes a safety backup of the partial stream if it has accepted a message', async () => {
    const { url, result } = await replaceWithBrokenUpload((server) => publishWhenAccepted(server, 'orders'));
    assert.equal((await readBackupPayloads(url, findSavedLeftover(result))).at(-1), 'new');
  });
});
