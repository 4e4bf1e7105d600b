import assert from 'node:assert/strict';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backUpStream,
  planReplace,
  readBackupPayloads,
  readPayloads,
  runReplace,
} from '../../../support/engine/replaceRun';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { streamFolderOf } from '../../../support/servers/streamFolderOf';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const publish = (url: string, from: number, to: number) =>
  withClient(url, async (nc) => {
    for (let id = from; id <= to; id += 1) await nc.jetstream().publish('orders', `order ${id}`);
  });
const folderOf = (server: NatsServer) => streamFolderOf(server.storeDirectory, 'ORDERS');

describe('restoring a V2 archive over a skipped stream whose files were not loaded first', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  const restart = async (server: NatsServer) => cleanUp(await server.restart(), (each) => each.stop());
  const replace = async (url: string, source: string) => {
    const planned = await planReplace(url, 'ORDERS', { source, safetyFolder: temp('safe') });
    // A plan omits that step for a user who may not delete streams.
    for (const stream of planned.plan.streams) delete stream.fileTest;
    return await runReplace(planned);
  };

  async function startWithOrders(): Promise<NatsServer> {
    const server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] }));
    await publish(server.url, 1, 100);
    return server;
  }

  /** Starts a stopped server with an empty `meta.inf`. */
  async function restartWithoutOrders(server: NatsServer): Promise<void> {
    writeFileSync(join(folderOf(server), 'meta.inf'), '');
    await restart(server);
    assert.deepEqual(await withClient(server.url, (_, jsm) => jsm.streams.names().next()), []);
  }

  /** Returns a server that has skipped the 150 messages of ORDERS, and a backup of the first 100. */
  async function skipOrdersAfterBackup(): Promise<{ url: string; source: string }> {
    const server = await startWithOrders();
    const source = await backUpStream(server.url, 'ORDERS', temp('sets'));
    await publish(server.url, 101, 150);
    await server.end();
    await restartWithoutOrders(server);
    return { url: server.url, source };
  }

  it('keeps the original that the server loads, so that the next replace takes a safety backup of it @quick', async () => {
    const { url, source } = await skipOrdersAfterBackup();
    const { outcome, error, leftBehind } = await replace(url, source);
    assert.equal((await readPayloads(url, 'ORDERS')).length, 150);
    assert.deepEqual([outcome, error?.code, leftBehind], ['failed', 'streamExists', 'nothing']);
    assert.match(error?.message ?? '', /still had files .* 150 messages up to sequence 150/);

    const { replaced } = await replace(url, source);
    assert.equal((await readPayloads(url, 'ORDERS')).length, 100);
    assert.equal((await readBackupPayloads(url, replaced?.savedIn ?? '')).length, 150);
  });

  it('keeps an original that is smaller and older than the backup, but has a message that the backup lacks', async () => {
    const first = await startWithOrders();
    await first.end();
    cpSync(folderOf(first), temp('older'), { recursive: true });
    const second = await restart(first);
    await publish(second.url, 101, 150);
    await withClient(second.url, (_, jsm) => jsm.streams.deleteMessage('ORDERS', 50));
    const source = await backUpStream(second.url, 'ORDERS', temp('sets'));
    await second.end();
    rmSync(folderOf(second), { recursive: true });
    cpSync(temp('older'), folderOf(second), { recursive: true });
    await restartWithoutOrders(second);

    const { error } = await replace(second.url, source);
    assert.equal((await readPayloads(second.url, 'ORDERS'))[49], 'order 50');
    assert.equal(error?.code, 'streamExists');
  });

  it("does not report the original as restored if the server's reply is lost", async () => {
    const { url, source } = await skipOrdersAfterBackup();
    let isBroken = false;
    const hold = (bytes: Buffer) => {
      if (isBroken || !bytes.includes('restore failed')) return undefined;
      isBroken = true;
      relay.dropConnections();
      return Promise.resolve();
    };
    const relay: Relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
    const { outcome, error } = await replace(relay.url, source);
    assert.deepEqual([isBroken, outcome, error?.code], [true, 'failed', 'streamExists']);
    assert.equal((await readPayloads(url, 'ORDERS')).length, 150);
  });
});
